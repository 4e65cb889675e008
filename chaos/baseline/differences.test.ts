import fc from 'fast-check';
import { noteVariables } from '../../src/runtime/secrets';
import { differencesOf } from './differences';
import type { Observation, Recording } from './recording';

const call = (fields: object, more: Partial<Observation> = {}): Observation => ({
  rpc: 'Range',
  request: 'get "a"',
  stepCount: 1,
  mayWrite: false,
  outcome: 'served',
  fields: { ...fields },
  ...more,
});
const run = (...calls: Observation[]): Recording => ({
  observations: new Map(calls.map((one, i) => [String(i), one])),
  lines: [],
});
const namesIn = (baseline: Recording[], target: Recording[]) =>
  differencesOf({ baseline, target }).map(({ fields }) => [...fields.keys()].join());
const runsOf = (...responses: object[]) => responses.map((fields) => run(call(fields)));

it('equal responses have no difference', () => {
  fc.assert(
    fc.property(
      fc.dictionary(fc.string(), fc.oneof(fc.nat(), fc.array(fc.record({ a: fc.string() })))),
      (fields) => {
        expect(namesIn(runsOf(fields, fields), runsOf(fields))).toEqual([]);
      },
    ),
  );
});

it('a field is noise if it varies on the baseline, whatever its name is', () => {
  const target = runsOf({ count: 3, id: 3 });
  expect(namesIn(runsOf({ count: 1, id: 1 }, { count: 2, id: 1 }), target)).toEqual(['Range.id']);
});

it('a noisy field that the target never sets is a difference', () => {
  const baseline = runsOf({ header: { id: 1 } }, { header: { id: 2 } });
  expect(namesIn(baseline, runsOf({ header: {} }))).toEqual(['header.id']);
  expect(namesIn(baseline, runsOf({ header: {} }, { header: { id: 3 } }))).toEqual([]);
});

it('a field has one name in a range and in a transaction', () => {
  const inTxn = (range: object) => [
    run(call({ responses: [{ responseRange: range }] }, { rpc: 'Txn' })),
  ];
  expect(namesIn(inTxn({ count: 1 }), inTxn({ count: 2 }))).toEqual(['Range.count']);
  expect(namesIn(runsOf({ count: 1 }), runsOf({ count: 2 }))).toEqual(['Range.count']);
});

it('the text and the code of an error are compared', () => {
  const rejected = (outcome: string, error: string) => [run(call({ error }, { outcome }))];
  const old = rejected('notFound', 'no lease');
  expect(namesIn(old, rejected('notFound', 'lease missing'))).toEqual([
    'error:no-lease:lease-missing',
  ]);
  expect(namesIn(old, rejected('unknown', 'no lease'))).toEqual([
    'error:notFound-no-lease:unknown-no-lease',
  ]);
});

it.each([
  [true, 1],
  [false, 2],
])(
  'after a request that only one build serves, with mayWrite %s, there are %i differences',
  (mayWrite, count) => {
    const served = run(call({}, { mayWrite }), call({ count: 1 }));
    const denied = run(
      call({ error: 'denied' }, { mayWrite, outcome: 'permissionDenied' }),
      call({}),
    );
    expect(namesIn([served], [denied])).toHaveLength(count);
  },
);

it.each([
  [{ succeeded: true }, 1],
  [{ header: { revision: 2 } }, 1],
  [{ header: { raftTerm: 2 } }, 2],
])('after a write that differs in %j, there are %i differences', (fields, count) => {
  const old = run(call({ header: {} }, { mayWrite: true }), call({ count: 1 }));
  const now = run(call({ header: {}, ...fields }, { mayWrite: true }), call({}));
  expect(namesIn([old], [now])).toHaveLength(count);
});

it('the name of a changed error keeps an ordinary word of a variable, and omits a secret', () => {
  noteVariables({ SERVICE: 'etcdserver', PLAIN: 'MadeUpSecret' });
  const errors = ['etcdserver: denied', 'etcdserver: wrong MadeUpSecret'].map((error) => ({
    error,
  }));
  expect(namesIn(runsOf(errors[0]!), runsOf(errors[1]!))).toEqual([
    'error:etcdserver-denied:etcdserver-wrong',
  ]);
});
