import {
  missingInEtcdReport,
  readHistory,
  writeHistory,
  type History,
  type Operation,
} from '../..';

interface Line {
  readonly ClientId: number;
  readonly Call: number;
  readonly Return: number;
  readonly Output: { readonly Revision: number };
}

function historyOf(operations: readonly Partial<Operation>[]): History {
  const base = { process: 0, f: 'put', key: 'k', input: { value: '1' }, output: {}, outcome: 'ok' };
  const all = operations.map((fields, id) => ({ id, ...base, ...fields }) as Operation);
  return { meta: {}, operations: all, faults: [] };
}

function linesOf(history: History): readonly Line[] {
  return writeHistory('etcd-report', history).flatMap(({ lines }) =>
    [...lines].map((line) => JSON.parse(line) as Line),
  );
}

/** Asserts the preconditions that etcd's own checker has for a report. */
function expectAccepted(lines: readonly Line[]): void {
  const lastReturn = new Map<number, number>();
  for (const { ClientId, Call, Return } of lines) {
    expect(Call).toBeGreaterThan(lastReturn.get(ClientId) ?? 0);
    expect(Return).toBeGreaterThan(Call);
    expect([Call, Return].every(Number.isInteger)).toBe(true);
    lastReturn.set(ClientId, Return);
  }
  expect(lines.some(({ Output }) => Output.Revision === 1)).toBe(true);
}

describe('a history written as an etcd robustness report', () => {
  const timedOut = { outcome: 'info', output: undefined, return: Infinity } as const;

  it('has sequential clients, integer times and a read of the empty store', () => {
    const history = historyOf([
      { call: 0, return: 1.5, rev: 2 },
      { call: 1.5, ...timedOut },
      { call: 2, return: 2, rev: 4 },
      { call: 2, process: 1, return: 5, rev: 5 },
    ]);
    const lines = linesOf(history);
    expect(lines).toHaveLength(5);
    expectAccepted(lines);
    expect(missingInEtcdReport(history)).toHaveLength(1);
    const text = writeHistory('etcd-report', history).map(({ lines: some }) => [...some].join(''));
    const reread = readHistory(text.join(''));
    expect(reread.operations.map(({ f }) => f)).toEqual(['range', 'put', 'put', 'put', 'put']);
  });

  it('produces a warning if no operation proves that the store was initially empty', () => {
    const history = historyOf([{ call: 5, return: 6, rev: 9 }]);
    expect(linesOf(history)).toHaveLength(1);
    expect(missingInEtcdReport(history)[0]).toContain('the store was empty at first');
  });
});
