import { allRpcs, encodeJson } from '../../../src/api/schema';
import { failure } from '../../../src/etcd/client/outcome';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { noteSecret } from '../../../src/base/runtime/secrets';
import { metricsIn } from './calls/endpoints';
import { formsOf } from '../sampleCalls/forms';
import { contentsOf, seenIn } from '../sampleCalls/observe';
import { partsOf } from './parts';
import { orderOf } from './parts/fileCalls';
import { deprecatedIn, flagsIn } from './parts/flags';

const refusal = { created: true, canceled: true };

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

it.each<[string, Partial<WireCall>, Partial<WireCall>]>([
  ['the header of a refusal', { messages: [{ ...refusal, header: {} }] }, { messages: [refusal] }],
  ['a field of a refusal', { messages: [{ ...refusal, watchId: -1n }] }, { messages: [refusal] }],
  [
    'an empty message',
    { messages: [{ events: [{ prevKv: {} }] }] },
    { messages: [{ events: [{}] }] },
  ],
  [
    'a response without events',
    { messages: [{ created: true }, { header: { revision: 1n } }] },
    { messages: [{ created: true, header: { revision: 1n } }] },
  ],
  [
    'the status of the gateway',
    { http: { status: 200, text: '{}' } },
    { http: { status: 201, text: '{}' } },
  ],
  [
    'a name in the gateway',
    { http: { status: 200, text: '{"member_id":1}' } },
    { http: { status: 200, text: '{"memberId":1}' } },
  ],
])('a fact keeps %s, although the contents that older records have are equal', (_, one, other) => {
  const [a, b] = [one, other].map((own) => ({ rpc: 'Watch', messages: [{}], ...own }));
  expect(seenIn(a!)).not.toEqual(seenIn(b!));
  expect(Object.keys(contentsOf(a!)).sort()).toEqual(Object.keys(contentsOf(b!)).sort());
});

it('counters are recorded without durations, sizes and the runtime', () => {
  const names = ['puts_total', 'sync_seconds', 'db_bytes', 'go_goroutines'];
  const text = names.map((name) => `# TYPE ${name} gauge\n${name}{to="x"} 3\n`).join('');
  expect(metricsIn(text).counts).toEqual({ 'puts_total{to="x"}': 3 });
});

it('a flag is deprecated only if its own paragraph says that it is', () => {
  const help =
    '  --a\n    Deprecated in v3.6.\n  --b\n    Will be deprecated.\n' +
    '  --c\n    Good.\n\nProxy (Deprecated):\n';
  expect(Object.keys(deprecatedIn(`Usage\n${help}`))).toEqual(['--a']);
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

it('metrics are recorded with their types and labels', () => {
  const text =
    '# HELP a x\n# TYPE a counter\na{to="x,y=\\"z\\"",code="1"} 3\n# TYPE b gauge\nb 1\n';
  expect(metricsIn(text).types).toEqual({ a: 'counter{code,to}', b: 'gauge{}' });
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
  expect(partsOf({ kind: 'endpoints' } as never, 'etcd')).toMatchObject([
    { name: 'conformance table' },
  ]);
});
