/**
 * Etcd histories with up to 50% indeterminate writes and no watch, so the checker must infer which
 * write created each unacknowledged revision. Seeds are fixed, and every verdict is known.
 */

import { checkLinearizable, etcdRegister, type PartVerdict, type Verdict } from '../../models';
import type { Operation } from '../../src/history';
import { hardHistory, type HardHistoryOptions } from './hardHistories';

function check(options: HardHistoryOptions): Verdict {
  const { operations } = hardHistory(options);
  return checkLinearizable(operations, etcdRegister(), { nodesMax: 20_000 });
}

const historyShapes = [0, 5].flatMap((domain) =>
  [0.2, 0.5].flatMap((crash) =>
    [
      { clients: 4, operations: 500 },
      { clients: 8, operations: 1000 },
      { clients: 20, operations: 3000 },
    ].map((size) => ({ keys: 10, mix: [2, 2, 1] as const, domain, crash, ...size })),
  ),
);

function expectVerdicts(bug: HardHistoryOptions['bug'], method: PartVerdict['method']): void {
  const actual = [];
  const expected = [];
  for (const shape of historyShapes) {
    for (const seed of [1, 2, 3]) {
      const name = `${shape.operations} ${shape.domain} ${shape.crash} ${seed}`;
      const { verdict, partitions } = check({ ...shape, seed, ...(bug && { bug }) });
      actual.push(`${name} ${verdict} ${partitions[0]!.method}`);
      expected.push(`${name} ${bug === undefined ? 'ok' : 'fail'} ${method}`);
    }
  }
  expect(actual).toEqual(expected);
}

describe('checking etcd histories by revision, with indeterminate writes and no watch', () => {
  test('accepts valid histories without the general search', () => {
    expectVerdicts(undefined, 'revisions');
  });

  test('detects a stale read from an older revision without the general search', () => {
    expectVerdicts('staleRevision', 'revisions');
  });

  test('detects two acknowledged writes with the same revision', () => {
    const history = hardHistory({ ...historyShapes[0]!, seed: 4 });
    const changes = history.operations.filter(
      ({ f, outcome }) => f === 'write' && outcome === 'ok',
    );
    // Give the last write the revision of the one before it.
    const [first, last] = [changes.at(-2)!, changes.at(-1)!];
    const operations = history.operations.map((o) => (o === last ? { ...o, rev: first.rev } : o));
    const { verdict, explanation } = checkLinearizable(operations, etcdRegister());
    expect(verdict).toBe('fail');
    expect(explanation!.message).toContain(`revision ${first.rev} was created by`);
  });

  test('names a revision that none of the indeterminate writes can have created', () => {
    const base = { f: 'write', key: 'x', process: 1 };
    const indeterminate = { outcome: 'info', output: undefined, return: Infinity } as const;
    const operations = [
      { ...base, ...indeterminate, id: 0, process: 0, input: 1, call: 0 },
      { ...base, id: 1, input: 2, call: 1, return: 2, outcome: 'ok', output: 2, rev: 4 } as const,
      { ...base, ...indeterminate, id: 2, process: 2, input: 3, call: 3 },
    ];
    const { verdict, explanation } = checkLinearizable(operations, etcdRegister());
    expect(verdict).toBe('fail');
    expect(explanation!.message).toContain('it requires revision 3, whose change was never');
    expect(explanation!.operation.id).toBe(1);
  });

  test('reports a write as applied twice only if no other operation wrote its value', () => {
    const done = { f: 'write', key: 'x', process: 1, outcome: 'ok', input: 7, output: 7 } as const;
    const write = { ...done, id: 0, call: 0, return: 1, rev: 2 };
    const read = { ...done, id: 1, f: 'read', input: null, call: 2, return: 3, rev: 3, mod: 3 };
    const messageOf = (...operations: Operation[]) =>
      checkLinearizable(operations, etcdRegister()).explanation!.message;
    expect(messageOf(write, read)).toMatch(/only write\(x, 7\) .* had already created revision 2$/);
    const laterWrite = { ...done, id: 2, call: 4, return: 5, rev: 4 };
    expect(messageOf(write, read, laterWrite)).toMatch(/can have created it$/);
    const rejected = { ...write, id: 2, process: 2, outcome: 'fail', rev: undefined } as const;
    const isDoubled = (...operations: Operation[]) =>
      checkLinearizable(operations, etcdRegister()).explanation!.isDoubled;
    expect([isDoubled(write, read), isDoubled(write, rejected, read)]).toEqual([true, undefined]);
    expect(isDoubled(write, { ...rejected, f: 'cas', error: 'malformed' }, read)).toBe(true);
  });
});
