/** On a live cluster, some checks are inconclusive where they would fail on a test cluster. */
import type { History, Operation, WatchLog } from '../../../src/history';
import type { FinalPhaseResult, MemberFinalState } from './readBack/finalPhase';
import { initialJudgeOptions } from './judgeOptions';
import { registerWorkload } from '../workloads';
import { checkAvailable } from './recovery';
import { checkRules } from './testing';
import { checkReplay } from './agreement';

const put = { rev: 2, key: 'k0', value: '1' };
const finalState = (member: string, fields: Partial<MemberFinalState> = {}): MemberFinalState => {
  return {
    member,
    answeredMs: 3,
    hasReadAll: true,
    fingerprint: '',
    replay: { changes: [put] },
    ...fields,
  };
};
const finalPhaseOf = (...states: readonly MemberFinalState[]): FinalPhaseResult => {
  return { finalStates: states, revision: 5, comparedBy: 'range', isAborted: false };
};
const historyOf = (target: string, fields: Partial<History> = {}): History => {
  const judge = { ...initialJudgeOptions(registerWorkload(), 1), readUpTo: 5, openWatches: ['w'] };
  return { meta: { target: { target }, judge }, operations: [], faults: [], ...fields };
};

it('an undelivered watch event is inconclusive on a live cluster but fails a test cluster', () => {
  const silentWatch: WatchLog = { name: 'w', request: { key: 'k0' }, created: 1, responses: [] };
  const livenessResult = (target: string) =>
    checkRules(historyOf(target, { watch: [put], watches: [silentWatch] }), 'h').find(
      ({ id }) => id === 'watch-live',
    );
  expect(livenessResult('etcd')?.verdict).toBe('fail');
  expect(livenessResult('endpoints')).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringMatching(/never showed the put of k0.*no limit for the delay/) as string,
  });
});

it('stale serializable reads pass on a live cluster, where a proxy may cache them', () => {
  const read = (time: number, rev: number): Operation => ({
    id: time,
    process: 0,
    f: 'range',
    key: 'k0',
    input: { serializable: true },
    output: { kvs: [], count: 0 },
    outcome: 'ok',
    member: 'm1',
    rev,
    call: time,
    return: time + 1,
  });
  const verdict = (target: string) =>
    checkRules(historyOf(target, { operations: [read(0, 5), read(9, 4)] }), 'h').find(
      ({ id }) => id === 'revisions',
    )?.verdict;
  expect(verdict('etcd')).toBe('fail');
  expect(verdict('endpoints')).toBe('ok');
});

it('the availability check is inconclusive if a live cluster rejects the final reads', () => {
  const rejected = finalPhaseOf(
    finalState('m1', { hasReadAll: false, reason: 'invalid auth token' }),
  );
  expect(checkAvailable(rejected, 1_000).verdict).toBe('fail');
  expect(checkAvailable({ ...rejected, isInUse: true }, 1_000)).toMatchObject({
    verdict: 'unknown',
    reason: 'm1: invalid auth token',
  });
});

it('the watch replay check ignores changes after the final revision', () => {
  const stateWithChangeAt = (rev: number) =>
    finalState('m2', { replay: { changes: [put, { rev, key: 'k0', value: null }] } });
  expect(checkReplay(finalPhaseOf(finalState('m1'), stateWithChangeAt(6))).verdict).toBe('ok');
  expect(checkReplay(finalPhaseOf(finalState('m1'), stateWithChangeAt(5))).verdict).toBe('fail');
});
