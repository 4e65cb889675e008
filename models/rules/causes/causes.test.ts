/**
 * A store that loses acknowledged writes reuses revisions. The loss is reported once, old events
 * are not compared with new changes, and a second defect is still found.
 */
import type { History, Operation, WatchEvent } from '../../../src/history';
import { judgeRules } from '../../judge/selection';
import type { RuleResult } from '../rule';
import { operation, put, response, watch } from '../testing';
import { ruleInputOf } from '../subject';
import { findRollbacks } from './rollbacks';

const MS = 1e6;

function write(at: number, key: string, value: string, rev: number): Operation {
  const fields = { key, input: { value }, output: {}, rev, member: 'm1' };
  return operation('put', [at, at + 1], fields);
}

function read(at: number, rev: number, fields: Partial<Operation> = {}): Operation {
  const output = { kvs: [], count: 0, more: false };
  return operation('range', [at, at + 1], { key: 'a', output, rev, member: 'm1', ...fields });
}

/** Builds a watch on all keys that received each event in its own response. */
function watchOf(from: number, ...events: readonly WatchEvent[]) {
  const responses = events.map((event, i) => ({ ...response(event), time: (from + i) * MS }));
  const request = { key: '\0', end: '\0', revision: 2 };
  return { ...watch(request, ...responses), call: (from - 1) * MS, member: 'm1' };
}

/** Three writes, a kill that loses them, and three new writes with the same revisions. */
const before = ['a', 'b', 'c'].map((key, i) => write(10 * i + 1, key, `old ${key}`, i + 2));
const after = ['c', 'b', 'a'].map((key, i) => write(10 * i + 101, key, `new ${key}`, i + 2));
const changes = after.map(({ key, rev }) => ({ rev: rev!, key: key!, value: `new ${key}` }));
const oldEvents = before.map(({ key, rev }) => put(rev!, key!, `old ${key}`));
const newEvents = after.map(({ key, rev }) => put(rev!, key!, `new ${key}`));
const kill = { fault: 'kill all', phase: 'injected', targets: ['m1'], time: 50 * MS } as const;

function check(history: Partial<History>, rules: readonly string[]): readonly RuleResult[] {
  const facts = { keys: ['a', 'b', 'c'], hasWholePast: true, readUpTo: 4 };
  return judgeRules({
    operations: [...before, read(90, 1), ...after],
    watch: changes,
    faults: [kill],
    ...history,
    meta: { judge: { ...facts, rules } },
  });
}

const rules = ['durable', 'revisions', 'revisions-cluster', 'watch-complete', 'watches'];

function failuresIn(results: readonly RuleResult[]): readonly string[] {
  return results.flatMap(({ rule, verdict, follows }) =>
    verdict === 'fail' ? [follows === undefined ? rule : `${rule} <- ${follows}`] : [],
  );
}

describe('root cause analysis of a store that lost all its data', () => {
  const lost = ['durable', 'revisions <- durable', 'revisions-cluster <- durable'];

  it('reports the data loss once, with the revision failures as its symptoms', () => {
    const results = check(
      { watches: [watchOf(25, ...oldEvents), watchOf(125, ...newEvents)] },
      rules,
    );
    expect(failuresIn(results)).toEqual(lost);
    expect(results[0]!.violation).toMatchObject({
      kind: { kind: 'lost', failureTitle: '3 acknowledged writes were lost' },
      counts: { lost: 3 },
      culprit: { f: 'range', rev: 1 },
    });
  });

  it('reports only the data loss when a watch without a start time spans that loss', () => {
    const [old, recent] = [watchOf(25, ...oldEvents), watchOf(125, ...newEvents)];
    const { name, request } = old;
    const watches = [{ name, request, responses: [...old.responses, ...recent.responses] }];
    expect(failuresIn(check({ watches }, rules))).toEqual(lost);
  });

  it('reports a missed watch event separately from the data loss', () => {
    const [first, , last] = newEvents;
    const watches = [watchOf(25, ...oldEvents), watchOf(125, first!, last!)];
    expect(failuresIn(check({ watches }, rules))).toEqual([...lost, 'watch-reliable']);
  });

  it('detects the data loss from watch events alone when no write was acknowledged', () => {
    const indeterminate = before.map((op): Operation => {
      return { ...op, outcome: 'info', output: undefined, rev: undefined, return: Infinity };
    });
    const operations = [...indeterminate, read(90, 1), ...after];
    const watches = [watchOf(25, ...oldEvents), watchOf(125, ...newEvents)];
    const results = check({ operations, watches }, rules);
    const rootCauses = results.filter(({ verdict, follows }) => verdict === 'fail' && !follows);
    expect(rootCauses).toMatchObject([{ violation: { kind: { kind: 'rolledBack' } } }]);
  });

  it('attributes lock violations after the data loss to that loss', () => {
    const acquire = (process: number, at: number, fence: number): Operation =>
      operation('acquire', [at, at + 1], {
        process,
        key: 'l',
        output: { fence, ttlSeconds: 2 },
        rev: fence,
        member: 'm1',
      });
    const release = operation('release', [60, 61], { process: 1, key: 'l' });
    const relocked = [
      ...before,
      acquire(1, 40, 5),
      read(90, 1),
      acquire(2, 95, 2),
      ...after.slice(1),
    ];
    expect(failuresIn(check({ operations: relocked }, ['durable', 'locks']))).toEqual([
      'durable',
      'lock-exclusive <- durable',
      'lock-fence-rises <- durable',
    ]);
    // Two lock holders before the data loss are a separate defect.
    const shared = [
      ...before,
      acquire(1, 40, 5),
      acquire(3, 42, 6),
      release,
      read(90, 1),
      ...after,
    ];
    expect(failuresIn(check({ operations: shared }, ['durable', 'locks']))).toEqual([
      'durable',
      'lock-exclusive',
    ]);
  });
});

describe('rollback detection', () => {
  const rollbacksIn = (operations: readonly Operation[], overrides: Partial<History> = {}) => {
    const facts = { firstFinalProcess: 9 };
    return findRollbacks(
      ruleInputOf({ meta: {}, faults: [], operations, ...overrides }, facts, {}, true),
    );
  };
  const readOf = (at: number, rev: number, key: string, value: string, mod: number) => {
    const output = { kvs: [{ key, value, mod }], count: 1, more: false };
    return read(at, rev, { key, output });
  };

  it('does not treat a single wrong header revision as a rollback', () => {
    const others = [write(120, 'a', '3', 5), write(130, 'a', '4', 6)];
    expect(rollbacksIn([...before, read(90, 1), ...others])).toEqual([]);
    expect(rollbacksIn([...before, read(90, 1), ...after], { watch: changes })).toHaveLength(1);
  });

  it('does not report a rollback if only headers suggest reused revisions', () => {
    expect(rollbacksIn([...before, ...after])).toEqual([]);
  });

  it('treats a stale read as a rollback only if it is one of the final reads', () => {
    expect(rollbacksIn([...before, read(90, 1)])).toEqual([]);
    expect(rollbacksIn([...before, read(90, 1, { process: 9 })])).toHaveLength(1);
  });

  it('does not report a rollback if another member still has the write at the end', () => {
    const other = { ...readOf(95, 4, 'a', 'old a', 2), process: 10, member: 'm2' };
    expect(rollbacksIn([...before, read(90, 1, { process: 9 }), other])).toEqual([]);
  });

  it('does not treat prematurely delivered watch events as a rollback', () => {
    expect(rollbacksIn(after, { watches: [watchOf(25, ...newEvents)] })).toEqual([]);
  });

  it('reports a rollback when a single revision is reused', () => {
    const [old, reused] = [readOf(40, 4, 'c', 'old c', 4), readOf(110, 4, 'a', '5', 4)];
    expect(rollbacksIn([...before, old, write(100, 'a', '5', 4), reused])).toHaveLength(1);
  });
});

describe('root cause analysis of a store that starts watches too late', () => {
  const operations = [...after, read(130, 4)];
  const late = watchOf(125, ...newEvents.slice(1));
  const causesWith = (other: ReturnType<typeof watchOf>) =>
    check({ operations, faults: [], watches: [late, { ...other, name: 'other' }] }, ['watches'])
      .filter(({ verdict, follows }) => verdict === 'fail' && follows === undefined)
      .map(({ rule }) => rule);

  it('also blames the late start for a watch that delivered only progress', () => {
    const progress = { rev: 2, events: [], isProgress: true, time: 125 * MS };
    expect(causesWith({ ...watchOf(125), responses: [progress] })).toEqual(['watch-resumable']);
  });

  it('does not blame the late start for a gap between two events', () => {
    expect(causesWith(watchOf(125, newEvents[0]!, newEvents[2]!))).toEqual(['watch-reliable']);
  });
});
