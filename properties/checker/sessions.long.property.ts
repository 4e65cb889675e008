/** The checkers of the session guarantees agree with brute force, and shrink what they find. */
import fc from 'fast-check';
import {
  checkLinearizable,
  explainFailure,
  register,
  monotonicReads,
  readYourWrites,
  sequential,
} from '../../models';
import type { Operation } from '../../src/history';
import { replicaHistory } from './replicaHistories';
import { hasMonotonicReads, isSequential, readsItsWrites, relaxedTo } from './sessionOracle';

const numRuns = Number(process.env['ORACLE_HISTORIES'] ?? 3_000);

const requests = fc.record({
  process: fc.nat(2),
  f: fc.constantFrom('read', 'read', 'read', 'write', 'write', 'cas'),
  outcome: fc.constantFrom('ok', 'ok', 'ok', 'ok', 'ok', 'info', 'info', 'fail'),
  from: fc.nat(50),
  to: fc.nat(50),
});

/** Histories in which reads return written values. A process goes on after a timeout. */
const histories = fc
  .tuple(fc.array(requests, { maxLength: 9, size: 'max' }), fc.constantFrom(2, 3, 5, undefined))
  .map(([list, valueCount]): readonly Operation[] => {
    const written = list.map(({ to }, id) => (valueCount ? to % valueCount || null : id + 1));
    const readable = [null, ...written.filter((_, id) => list[id]!.f !== 'read')];
    return list.map(({ process, f, outcome, from }, id) => {
      const seen = readable[from % readable.length];
      const input = f === 'read' ? null : f === 'cas' ? [seen, written[id]] : written[id];
      const output = outcome === 'info' ? undefined : f === 'read' ? seen : null;
      const times = { call: 2 * id, return: outcome === 'info' ? Infinity : 2 * id + 1 };
      return { id, process, f, key: 'x', input, output, outcome, ...times };
    });
  });

describe.each([
  ['sequential consistency', sequential(), isSequential],
  ['monotonic reads', monotonicReads(), hasMonotonicReads],
  ['read-your-writes', readYourWrites(), readsItsWrites],
])('the checker of %s', (_, model, oracle) => {
  test('agrees with brute force, and no operation of a counterexample can be omitted', () => {
    const verdicts = new Set<string>();
    const property = fc.property(histories, (operations) => {
      const { verdict, counterexamples } = explainFailure(operations, model);
      verdicts.add(verdict.verdict);
      expect(verdict.verdict).toBe(oracle(operations) ? 'ok' : 'fail');
      for (const { operations: core, isMinimal } of counterexamples) {
        expect(isMinimal).toBe(true);
        expect(oracle(relaxedTo(core, operations))).toBe(false);
        for (const i of core.keys())
          expect(oracle(relaxedTo(core.toSpliced(i, 1), operations))).toBe(true);
      }
    });
    fc.assert(property, { numRuns });
    expect([...verdicts].sort()).toEqual(['fail', 'ok']);
  });

  test('accepts every history that is linearizable or sequentially consistent', () => {
    const property = fc.property(histories, (operations) => {
      const isLinearizable = checkLinearizable(operations, register()).verdict === 'ok';
      if (isLinearizable || isSequential(operations))
        expect(checkLinearizable(operations, model).verdict).toBe('ok');
    });
    fc.assert(property, { numRuns: numRuns / 3 });
  });

  test.each([
    ['unique values', { cas: 0.3 }],
    ['unique values and deletes', { deletes: 0.1 }],
    ['five values', { values: 5 }],
  ])('accepts the stale reads of a long history with %s, in linear work', (__, options) => {
    const operations = replicaHistory({ seed: 1, length: 5_000, timeouts: 0.02, ...options });
    expect(checkLinearizable(operations, model, { nodesMax: 50_000 }).verdict).toBe('ok');
  });

  test('finds one old read in a long history, and shows it with a few operations', () => {
    const operations = replicaHistory({ seed: 2, length: 10_000, deletes: 0.1 });
    // A value that the process has both written and read is old under every guarantee.
    const isReadBack = (write: Operation): boolean =>
      operations.some(
        (op) => op.f === 'read' && op.process === write.process && op.output === write.input,
      );
    const { process, input } = operations.find(
      (op) => op.f === 'write' && op.input !== null && isReadBack(op),
    )!;
    const at = operations.findLastIndex((op) => op.process === process && op.f === 'read');
    const planted = operations.with(at, { ...operations[at]!, output: input });
    const [example] = explainFailure(planted, model).counterexamples;
    expect(example).toMatchObject({ isMinimal: true });
    expect(example!.operations).toContain(planted[at]);
    expect(example!.operations.length).toBeLessThan(10);
  });
});
