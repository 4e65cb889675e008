import { op } from '../../../src/history';
import { parsePlan } from './planFile';

const put = op.put('a', '1');
const textOf = (steps: readonly unknown[], more = {}): string =>
  JSON.stringify({ format: 'raft-crucible plan 1', cluster: { members: 1 }, steps, ...more });
const repeat = (times: number, steps: unknown): object => ({ f: 'repeat', times, steps });
const copies = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);

/** Each block names the previous one twice, so that the last has 2^40 steps. */
const doubling = Object.fromEntries(
  Array.from({ length: 41 }, (_, i) => [`b${i}`, i ? copies(2, repeat(1, `b${i - 1}`)) : [put]]),
);
const growing = (steps: unknown): object => ({ f: 'repeat', each: ['{}'.repeat(1_000)], steps });
const txnOf = (operation: object): object => op.txn({ success: [operation as never] });

it.each<[string, string]>([
  ['10000000 steps; the limit is 20000', textOf(copies(500, repeat(20_000, [put])))],
  ['20001 steps', textOf(copies(20_001, put))],
  [`${2 ** 40} steps`, textOf([repeat(1, 'b40')], { blocks: doubling })],
  ['levels of nesting', textOf([repeat(1, 'a')], { blocks: { a: [repeat(1, 'a')] } })],
  ['100002 levels of nesting', textOf([0]).replace('0', '['.repeat(1e5) + '0' + ']'.repeat(1e5))],
  ['JSON values', textOf([repeat(10_000, [txnOf(repeat(10_000, [put]))])])],
  ['JSON values', textOf([repeat(0, [repeat(1e9, [put])])])],
  ['characters', textOf([repeat(10_000, [op.put('a', 'v'.repeat(10_000))])])],
  ['the plan expands to', textOf([growing([growing([growing([op.put('a', '{}')])])])])],
  ['1000000 requests', textOf([{ ...put, times: 1_000, clients: 1_000 }])],
  ['20000000 requests', textOf([{ f: 'scan', value: { times: 2e7 } }])],
  ['bytes to send', textOf([{ ...put, padding: 1e6, times: 1_000 }])],
  ['1000000 ms of waiting', textOf([repeat(1_000, [{ f: 'wait', ms: 1_000 }])])],
  ['1001 flags', textOf([], { cluster: { members: 1, flags: copies(1_001, '--a') } })],
])('a plan is refused before it is expanded: %s', (message, text) => {
  expect(() => parsePlan(text)).toThrow(message);
});

it.each([{ cancelMs: 30_000 }, { clients: 50 }])(
  'requests with %j do not add up to a limit',
  (how) => {
    expect(parsePlan(textOf([repeat(100, [{ ...put, ...how }])])).plan.steps).toHaveLength(100);
  },
);

it('CRUCIBLE_PLAN_SCALE admits a larger plan', () => {
  const text = textOf([{ f: 'wait', ms: 1_000_000 }]);
  expect(() => parsePlan(text)).toThrow('CRUCIBLE_PLAN_SCALE');
  const environment = jest.replaceProperty(process, 'env', { CRUCIBLE_PLAN_SCALE: '2' });
  try {
    expect(parsePlan(text).plan.steps).toHaveLength(1);
  } finally {
    environment.restore();
  }
});

it('a plan may have as many steps as the limit, besides its notes', () => {
  const text = textOf([repeat(10_000, [put, { f: 'note' }, put])]);
  expect(parsePlan(text).plan.steps).toHaveLength(20_000);
});
