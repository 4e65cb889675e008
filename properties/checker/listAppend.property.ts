/** The cycle check of list-append histories agrees with a search through all orders. */
import fc from 'fast-check';
import { checkLinearizable, listAppend } from '../../models';
import { DependencyGraph } from '../../models/listAppend/graph';
import type { Operation } from '../../src/history';

type Step = readonly [f: string, key: number, value: number | readonly number[] | null];
type Lists = readonly (readonly number[])[];

const numRuns = Number(process.env['ORACLE_HISTORIES'] ?? 3_000);

function execute(steps: readonly Step[], before: Lists) {
  let lists = before;
  const output = steps.map(([f, key, value]): Step => {
    if (f === 'append') lists = lists.with(key, [...lists[key]!, value as number]);
    return [f, key, f === 'r' ? lists[key]! : value];
  });
  return { lists, output };
}

function hasOrder(left: readonly Operation[], before: Lists = [[], []]): boolean {
  if (left.every(({ outcome }) => outcome === 'info')) return true;
  return left.some((next, i) => {
    if (left.some((other) => other.return < next.call)) return false;
    const { lists, output } = execute(next.input as Step[], before);
    const fits = next.outcome === 'info' || JSON.stringify(output) === JSON.stringify(next.output);
    return fits && hasOrder(left.toSpliced(i, 1), lists);
  });
}

const rarely = <T>(value: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: 9 }, { arbitrary: value, weight: 1 });

const transactions = fc.record({
  steps: fc.array(fc.tuple(fc.boolean(), fc.nat(1)), { minLength: 1, maxLength: 3 }),
  outcome: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail'),
  isApplied: fc.boolean(),
  margins: fc.tuple(fc.nat(3), fc.nat(3)),
  snapshot: rarely(fc.nat(5)),
  damage: rarely(fc.tuple(fc.nat(3), fc.nat(2), fc.array(fc.nat(6), { maxLength: 2 }))),
});

/** Serial executions in which some transactions read an old snapshot, or a damaged list. */
const histories = fc.array(transactions, { maxLength: 6, size: 'max' }).map((drawn) => {
  const states: Lists[] = [[[], []]];
  let count = 0;
  return drawn.map(({ steps, outcome, isApplied, margins, snapshot, damage }, id): Operation => {
    const input = steps.map(([isRead, key]): Step =>
      isRead ? ['r', key, null] : ['append', key, count++],
    );
    const output = execute(input, states[snapshot!] ?? states.at(-1)!).output.map(([f, key, v]) => {
      const isDamaged = damage !== undefined && Array.isArray(v);
      return [f, key, isDamaged ? v.toSpliced(damage[0], damage[1], ...damage[2]) : v] as Step;
    });
    if (outcome === 'ok' || isApplied) states.push(execute(input, states.at(-1)!).lists);
    const end = outcome === 'info' ? Infinity : id + margins[1];
    const times = { call: id - margins[0], return: end };
    return { id, process: id, f: 'txn', key: undefined, input, output, outcome, ...times };
  });
});

/** Whether one of the operations has read an element that the transaction appended. */
function isSeenIn(operations: readonly Operation[], { input }: Operation): boolean {
  const steps = operations.flatMap(({ outcome, output }) =>
    outcome === 'ok' ? (output as Step[]) : [],
  );
  const seen = steps.flatMap(([f, , list]) => (f === 'r' ? list : []));
  return (input as Step[]).some(
    ([f, , element]) => f === 'append' && seen.includes(element as number),
  );
}

test('list-append agrees with brute force', () => {
  const verdicts = new Set<string>();
  const property = fc.property(histories, (operations) => {
    const isRead = ({ outcome, input }: Operation) =>
      outcome === 'ok' && (input as Step[]).some(([f]) => f === 'r');
    fc.pre(operations.some(isRead));
    const { verdict, explanation } = checkLinearizable(operations, listAppend());
    const { involved = [] } = explanation ?? {};
    for (const one of involved)
      expect(one.outcome !== 'info' || isSeenIn(involved, one)).toBe(true);
    verdicts.add(verdict);
    const isSerializable = hasOrder(operations.filter(({ outcome }) => outcome !== 'fail'));
    expect(verdict).toBe(isSerializable ? 'ok' : 'fail');
  });
  fc.assert(property, { numRuns });
  expect([...verdicts].sort()).toEqual(['fail', 'ok']);
});

test('a dependency graph returns a cycle of the least length', () => {
  const pairs = fc.tuple(fc.nat(7), fc.nat(7)).filter(([from, to]) => from !== to);
  const property = fc.property(fc.array(pairs, { maxLength: 14, size: 'max' }), (edges) => {
    const graph = new DependencyGraph(8);
    for (const [from, to] of edges) graph.add(from, to, undefined);
    const reaches = (node: number, end: number, length: number): boolean =>
      length === 0
        ? node === end
        : edges.some(([from, to]) => from === node && reaches(to, end, length - 1));
    const least = [2, 3, 4, 5, 6, 7, 8].find((n) => edges.some(([a]) => reaches(a, a, n)));
    expect(graph.shortestCycle()?.edges.length).toBe(least);
  });
  fc.assert(property, { numRuns: numRuns / 3 });
});
