/** Checks that members stay alive, respond, and recover from faults. */
import { defineCheck, findingKinds, findingOf } from '../../../models';
import { sum } from '../../../src/base/helpers/lists';
import type { History } from '../../../src/history';
import {
  failed,
  formatSeconds,
  inconclusive,
  hasResponse,
  passed,
  skipped,
  type CheckResult,
} from '../../../reports';
import type { NemesisResult } from '../../cluster/faults/nemesis';
import type { RunningCluster, UnexpectedExit } from '../../cluster/targets/target';
import { crashExcerpt } from '../../cluster/targets/logs/exitReason';
import { crashFinding, crashOf } from './crash';
import type { FinalPhaseResult, MemberFinalState } from './readBack/finalPhase';

/** The exit of a member has no time, so the fault before it is not known. */
const anyFault = { name: 'a test with faults', isActive: true };

const alive = defineCheck({
  id: 'alive',
  title: 'No member exited unless the runner stopped it',
  ...findingKinds.crash,
  evidence: { members: 1 },
});

const availableCheck = defineCheck({
  id: 'available',
  title: 'Each member serves reads at the end',
  ...findingKinds.hang,
  evidence: { members: 1 },
});

const recoveryCheck = defineCheck({
  id: 'recovers',
  title: 'After each fault all members follow one leader again',
  kind: 'noRecovery',
  failureTitle: 'The cluster did not recover from a fault in time',
  category: 'outage',
  evidence: { faults: 1 },
});

const STOPPED_EARLY = 'the run was stopped before this could be checked';

/** Minimum number of consecutive requests without a response that counts as an outage. */
const OUTAGE_REQUESTS_MIN = 5;

type Events = Pick<History, 'operations' | 'faults'>;

/** If the store was already unresponsive before this fault, returns its last response time. */
function silentSince({ operations, faults }: Events, fault: string): number | undefined {
  const faultAt = faults.findLast((item) => item.fault === fault && item.phase === 'inject')?.time;
  if (faultAt === undefined) return undefined;
  const responded = operations.filter((item) => hasResponse(item) && item.return < faultAt);
  const lastResponseAt = responded.reduce((newest, item) => Math.max(newest, item.return), 0);
  const sentSince = operations.filter(({ call }) => call > lastResponseAt && call < faultAt);
  return sentSince.length < OUTAGE_REQUESTS_MIN ? undefined : lastResponseAt;
}

/** Checks that the cluster recovered from each fault within the limit. */
export function checkHealed(
  nemesis: NemesisResult,
  limitMs: number,
  history?: Events,
): CheckResult {
  const evidence = { faults: sum(nemesis.counts.values()) };
  const check = { ...recoveryCheck, title: `${recoveryCheck.title} within ${limitMs / 1_000} s` };
  const [firstFailure] = nemesis.notHealed;
  if (firstFailure === undefined) {
    if (nemesis.isRecoveryUnverified) return inconclusive(check, evidence, STOPPED_EARLY);
    return evidence.faults > 0 ? passed(check, evidence) : skipped(check, 'no fault was injected');
  }
  const { fault, members, reason } = firstFailure;
  const silentFrom = history && silentSince(history, fault);
  const observed = `after ${fault} of ${members.join(', ')}: ${reason}`;
  const outage = `the store had not responded since ${formatSeconds((silentFrom ?? 0) / 1e9)}`;
  const finding = findingOf(
    check,
    silentFrom === undefined
      ? { observed, fault: { name: fault, isActive: false }, trigger: 'fault' }
      : { observed: `${observed}; ${outage}, so this fault is not the cause` },
  );
  return failed(check, evidence, finding, {
    title: `the cluster did not recover from ${fault}`,
    lines: nemesis.notHealed.map(
      (item) => `${item.fault} (${item.members.join(', ')}): ${item.reason}`,
    ),
  });
}

interface AliveOptions {
  readonly ownsMembers?: boolean;
  readonly hasFaults?: boolean;
  readonly requestsBefore?: ((exit: UnexpectedExit) => readonly string[]) | undefined;
}

/**
 * Checks that no member crashed. Returns one result per distinct crash, so that a known crash
 * cannot hide a new one. Crashes are noticed only if this run started the members.
 */
export function checkAlive(
  exits: readonly UnexpectedExit[],
  members: number,
  seconds: number,
  { ownsMembers = true, hasFaults = false, requestsBefore }: AliveOptions = {},
): readonly CheckResult[] {
  const evidence = { seconds, counts: { members } };
  if (!ownsMembers) return [skipped(alive, 'the members were not started by this run')];
  if (exits.length === 0) return [passed(alive, evidence)];
  const crashes = exits.map((exit) => ({ exit, finding: crashFinding(crashOf(exit), alive.id) }));
  return [...Map.groupBy(crashes, ({ finding }) => finding.signature).values()].map((group, i) => {
    const { exit, finding } = group[0]!;
    const numberedCheck = { id: `${alive.id}-${i + 1}`, title: `${alive.title} (${i + 1})` };
    const countedFinding = {
      ...finding,
      ...(hasFaults && { fault: anyFault }),
      counts: { crashes: group.length },
    };
    return failed(i === 0 ? alive : numberedCheck, evidence, countedFinding, {
      title: `the end of the log of ${exit.member}`,
      lines: [...crashExcerpt(exit.logTail), ...(requestsBefore?.(exit) ?? [])],
    });
  });
}

function unresponsive(states: readonly MemberFinalState[]): readonly MemberFinalState[] {
  return states.filter(({ answeredMs, hasReadAll }) => answeredMs === undefined || !hasReadAll);
}

/**
 * Checks that each member serves linearizable reads after the faults. On a live cluster a failure
 * is inconclusive, since a rate limit, an expired token or the network could be the cause.
 */
export function checkAvailable(
  { finalStates, isAborted, isInUse = false }: FinalPhaseResult,
  limitMs: number,
  faults = 0,
): CheckResult {
  const titlePrefix = faults === 0 ? 'At the end' : 'After the last fault';
  const title = `${titlePrefix} each member serves reads within ${limitMs / 1_000} s`;
  const check = { ...availableCheck, title };
  const silentMembers = unresponsive(finalStates);
  // Prefer a running but unresponsive member, which another member's crash does not explain.
  const firstFailure = silentMembers.find(({ isDown }) => !isDown) ?? silentMembers[0];
  if (!firstFailure) return passed(check, { counts: { members: finalStates.length } });
  const answered = finalStates.filter(({ answeredMs }) => answeredMs !== undefined).length;
  const evidence = { counts: { members: finalStates.length, answered } };
  const observed = `${firstFailure.member}: ${firstFailure.reason ?? 'did not respond'}`;
  if (isAborted) return inconclusive(check, evidence, `${STOPPED_EARLY}; ${observed}`);
  if (isInUse) return inconclusive(check, evidence, observed);
  const finding = findingOf(check, {
    observed,
    counts: { members: silentMembers.length },
    ...(answered === 0 && { title: 'The store stopped responding and did not recover' }),
    ...(faults === 0 && { trigger: 'client' }),
  });
  return failed(check, evidence, finding);
}

/** Whether crashes explain the outage: of the member itself, its quorum or a process it needs. */
export function isExplainedByCrashes(
  states: readonly MemberFinalState[],
  exits: readonly UnexpectedExit[],
): boolean {
  const down = states.filter(({ isDown }) => isDown);
  if (exits.some(({ isCompanion }) => isCompanion)) return true;
  if (exits.every(({ survived }) => survived)) return false;
  return down.length * 2 >= states.length || unresponsive(states).every(({ isDown }) => isDown);
}

/** Whether a process that crashed is still down. One that was restarted explains no outage. */
export function isDownAfterCrash(
  cluster: Pick<RunningCluster, 'members' | 'unexpectedExits'>,
): boolean {
  const runningMembers = cluster.members().filter(({ state }) => state !== 'down');
  return cluster
    .unexpectedExits()
    .some(({ member }) => !runningMembers.some(({ name }) => name === member));
}

/** Marks a failed check as a symptom of its likely cause: crash, then outage, then no recovery. */
export function markOutageSymptoms(
  results: readonly CheckResult[],
  isExplainedByCrash: boolean,
): readonly CheckResult[] {
  const hasFailed = (id: string): boolean =>
    results.some((result) => result.id === id && result.verdict === 'fail');
  const crash = isExplainedByCrash && hasFailed(alive.id) ? alive.id : undefined;
  const causeByCheckId = new Map([
    [availableCheck.id, crash],
    [recoveryCheck.id, crash ?? (hasFailed(availableCheck.id) ? availableCheck.id : undefined)],
  ]);
  return results.map((result) => {
    const symptomOf = result.verdict === 'fail' ? causeByCheckId.get(result.id) : undefined;
    return symptomOf === undefined ? result : { ...result, symptomOf };
  });
}
