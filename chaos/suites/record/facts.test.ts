import { allRpcs, encodeJson } from '../../../src/api/schema';
import { failure } from '../../../src/etcd/client/outcome';
import { noteSecret } from '../../../src/base/runtime/secrets';
import { metricsIn } from './calls/endpoints';
import { formsOf } from './calls/forms';
import { seenIn } from './observe';
import { partsOf } from './parts';
import { orderOf } from './parts/fileCalls';
import { flagsIn } from './parts/flags';

it.each([...allRpcs])(
  'the forms of %s have distinct names, and set every field',
  (_, { input }) => {
    const forms = formsOf(input);
    const requests = forms.map(
      ({ request }) => JSON.parse(JSON.stringify(request).replaceAll(/<\w+>/g, '7')) as object,
    );
    expect(new Set(forms.map(({ name }) => name)).size).toBe(forms.length);
    expect(new Set(requests.flatMap(Object.keys))).toEqual(
      new Set(input.fields.map(({ name }) => name)),
    );
    // An empty field that is sent must differ on the wire from one that is omitted.
    const encodings = new Set(requests.map((one) => encodeJson(input, one).toString('hex')));
    expect(encodings.size).toBe(new Set(requests.map((one) => JSON.stringify(one))).size);
    expect(encodings).toContain('');
  },
);

it('a response gives the same fact in any cluster, and however a stream is divided', () => {
  const member = (ID: bigint, isLearner: boolean) => ({
    ID,
    isLearner,
    peerURLs: [`http://127.0.0.1:${ID}`],
  });
  const listOf = (...members: object[]) => seenIn({ rpc: 'MemberList', messages: [{ members }] });
  expect(listOf(member(2001n, true), member(2002n, false))).toEqual(
    listOf(member(3001n, false), member(3002n, true)),
  );
  expect(listOf(member(2001n, true))).not.toEqual(listOf(member(2001n, false)));
  const watchOf = (...batches: string[][]) =>
    seenIn({
      rpc: 'Watch',
      messages: batches.map((keys) => ({ events: keys.map((key) => ({ kv: { key } })) })),
    });
  expect(watchOf(['a'], ['b'])).toEqual(watchOf(['a', 'b']));
  expect(watchOf(['b', 'a'])).not.toEqual(watchOf(['a', 'b']));
});

it('a watch that is cancelled at its creation for lack of permission is denied', () => {
  const messages = [
    { created: true, canceled: true, cancelReason: 'etcdserver: permission denied' },
  ];
  expect(seenIn({ rpc: 'Watch', messages })).toMatchObject({ outcome: 'denied' });
});

it('a fact holds no secret, even where its text is cut', () => {
  noteSecret({ name: 'PASSWORD', value: 'Tr0ub4dor-77-horse' });
  for (let length = 130; length < 170; length++) {
    const text = `${'x'.repeat(length)} Tr0ub4dor-77-horse`;
    const calls = [
      { messages: [{ errors: [text] }] },
      { messages: [], error: failure(13, text, true) },
    ];
    expect(JSON.stringify(calls.map((one) => seenIn({ rpc: 'Status', ...one })))).not.toContain(
      'Tr0',
    );
  }
});

it('metrics are recorded without their values', () => {
  const text =
    '# HELP a x\n# TYPE a counter\na{to="x,y=\\"z\\"",code="1"} 3\n# TYPE b gauge\nb 1\n';
  expect(metricsIn(text)).toEqual({ a: 'counter{code,to}', b: 'gauge{}' });
});

it('flags are recorded with their defaults', () => {
  const help =
    "Usage\n  --max-wals '5'\n    Files.\n  --mlock\n" +
    '    Fast=true|false (BETA - default=true)\n  --cost <n>  a cost\n      (default: 10)\n';
  expect(flagsIn(help)).toEqual({
    '--max-wals': "'5'",
    '--mlock': 'none',
    '--cost': '10',
    '--feature-gates=Fast': 'true',
  });
});

it('the order of file calls shows a sync that has moved, and ignores those of plain writes', () => {
  const order = (...calls: string[]) => orderOf(calls, ['sync wal']);
  expect(order('sync tmp', 'sync wal', 'rename db')).toEqual(
    order('sync tmp', 'rename db', 'sync wal'),
  );
  expect(order('sync dir', 'rename db')).not.toEqual(order('rename db', 'sync dir'));
});

it('a live cluster gets only the rows', () => {
  expect(partsOf({ kind: 'endpoints' } as never, 'etcd')).toMatchObject([{ name: 'table' }]);
});
