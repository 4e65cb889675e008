/** Properties of the members, from the results of the nemesis and of the final phase. */
import { checkAgreement as checkMemberAgreement } from '../../models';
import { sum } from '../../src/basics/lists';
import type { History } from '../../src/history';
import { formatSeconds, isAnswered, type PropertyResult } from '../../reports';
import type { MemberEnding, FinalPhaseResult } from './readBack/finalPhase';
import type { NemesisResult } from '../faults/nemesis';
import { howEnded, linesOfEnd } from '../targets/exitReason';
import { differingKeys } from './readBack/memberDifference';
import type { UnexpectedExit } from '../target';

const endedFirst = 'the run was ended before that was seen';

/** Requests in a row without an answer that are no chance. */
const silenceMin = 5;

/**
 * Whether the store had fallen silent before a fault that it did not recover from: then the fault
 * is not to blame.
 */
export function silenceBefore(
  { operations, faults }: Pick<History, 'operations' | 'faults'>,
  fault: string,
): string | undefined {
  const injected = faults.findLast((one) => one.fault === fault && one.phase === 'inject')?.time;
  if (injected === undefined) return undefined;
  const answers = operations.filter((one) => isAnswered(one) && one.return < injected);
  const last = answers.reduce((newest, one) => Math.max(newest, one.return), 0);
  const asked = operations.filter(({ call }) => call > last && call < injected);
  if (asked.length < silenceMin) return undefined;
  const seconds = formatSeconds(last / 1e9);
  return `nobody had been answered since ${seconds}, before that fault: it is not to blame`;
}

/** After each fault the cluster worked again within the limit. */
export function checkHealed(
  nemesis: NemesisResult,
  limitMs: number,
  history?: Pick<History, 'operations' | 'faults'>,
): PropertyResult {
  const faults = sum(nemesis.counts.values());
  const base = {
    id: 'recovers',
    title: `After each fault all members follow one leader again within ${limitMs / 1_000} s`,
    evidence: { faults },
  };
  const [first] = nemesis.notHealed;
  if (first) {
    const { fault, members, reason } = first;
    const before = history === undefined ? undefined : silenceBefore(history, fault);
    return {
      ...base,
      verdict: 'fail',
      reason:
        `after ${fault} of ${members.join(', ')}: ${reason}` +
        (before === undefined ? '' : `; ${before}`),
      counterexample: {
        title: `the cluster did not recover from ${fault}`,
        lines: nemesis.notHealed.map(
          (one) => `${one.fault} (${one.members.join(', ')}): ${one.reason}`,
        ),
      },
    };
  }
  if (nemesis.isUnseen) return { ...base, verdict: 'unknown', reason: endedFirst };
  if (faults === 0) return { ...base, verdict: 'skipped', reason: 'no fault was injected' };
  return { ...base, verdict: 'ok' };
}

/** Reason where a comparison needs a second member. */
const nothingToCompare = 'there is one member, hence nothing to compare';

/** `isOwn`: whether this runner started the members, so that it would notice. */
export function checkAlive(
  exits: readonly UnexpectedExit[],
  members: number,
  seconds: number,
  isOwn = true,
): PropertyResult {
  const base = {
    id: 'alive',
    title: 'No member exited unless the runner stopped it',
    evidence: { seconds, counts: { members } },
  };
  const [first] = exits;
  if (!isOwn) {
    return { ...base, verdict: 'skipped', reason: 'the members were not started by this run' };
  }
  if (!first) return { ...base, verdict: 'ok' };
  return {
    ...base,
    verdict: 'fail',
    reason: howEnded(first),
    counterexample: {
      title: `the log of ${first.member} where it ends`,
      lines: linesOfEnd(first.logTail),
    },
  };
}

function unanswered(endings: readonly MemberEnding[]): readonly MemberEnding[] {
  return endings.filter(({ answeredMs, readAll }) => answeredMs === undefined || !readAll);
}

/**
 * Each member serves linearizable reads once all faults are gone. What refuses or delays them in a
 * store of others (a token that ran out, a limit for load, the network) is not the run's to know.
 */
export function checkAvailable(
  { endings, isCut, isInUse = false }: FinalPhaseResult,
  limitMs: number,
  faults = 0,
): PropertyResult {
  const when = faults === 0 ? 'At the end' : 'After the last fault';
  const base = {
    id: 'available',
    title: `${when} each member serves reads within ${limitMs / 1_000} s`,
    evidence: { counts: { members: endings.length } },
  };
  const [first] = unanswered(endings);
  if (!first) return { ...base, verdict: 'ok' };
  const answered = endings.filter(({ answeredMs }) => answeredMs !== undefined).length;
  const evidence = { counts: { members: endings.length, answered } };
  const reason = `${first.member}: ${first.reason ?? 'did not answer'}`;
  if (isCut) return { ...base, verdict: 'unknown', reason: `${endedFirst}; ${reason}` };
  return { ...base, evidence, verdict: isInUse ? 'unknown' : 'fail', reason };
}

/** Which keys they hold differently; only where none does, the hashes say that something is. */
function differenceOf(
  endings: readonly MemberEnding[],
  revision: number,
): Required<Pick<PropertyResult, 'reason' | 'counterexample'>> {
  const names = endings.map(({ member }) => member);
  const all = `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
  const what = `${all} differ at revision ${revision}`;
  const held = endings.flatMap(({ member, keys }) =>
    keys === undefined ? [] : [{ member, keys }],
  );
  const lines = held.length === endings.length ? differingKeys(held) : [];
  if (lines.length > 0) {
    const reason = `${what}: ${lines[0]}`;
    return { reason, counterexample: { title: what, lines } };
  }
  const reason =
    held.length < endings.length ? what : `${what} in their past: the keys are the same`;
  const hashes = endings.map(({ member, fingerprint }) => `${member}: ${fingerprint}`);
  return { reason, counterexample: { title: reason, lines: hashes } };
}

/** All members hold the same data at the same revision: the rule of `models/rules`. */
export function checkAgreement(result: FinalPhaseResult): PropertyResult {
  const { endings, comparedBy, isInUse = false, comparedAt: revision = result.revision } = result;
  const asked = endings.filter(({ fingerprint }) => fingerprint !== undefined);
  const isOfRun = isInUse && comparedBy === 'range';
  const base = {
    id: 'agree',
    title: `All members hold the same data${isOfRun ? ' for the keys of this run' : ''}`,
    evidence: { counts: { members: asked.length, revisions: revision } },
  };
  const judged = checkMemberAgreement(
    endings.map(({ member, fingerprint, compacted, stuckAt, reason }) => ({
      member,
      hash: fingerprint,
      compacted,
      reason,
      revision: fingerprint === undefined ? stuckAt : revision,
    })),
  );
  if (judged.violation !== undefined) {
    const isDifferent = new Set(asked.map(({ fingerprint }) => fingerprint)).size > 1;
    if (isDifferent) return { ...base, verdict: 'fail', ...differenceOf(asked, revision) };
    const reason = judged.violation.message;
    if (!isInUse) return { ...base, verdict: 'fail', reason };
    const why = 'etcd sets no limit for how far a member may be behind';
    return { ...base, verdict: 'unknown', reason: `${reason}; ${why}` };
  }
  if (endings.length < 2) return { ...base, verdict: 'skipped', reason: nothingToCompare };
  if (judged.reason !== undefined) return { ...base, verdict: 'unknown', reason: judged.reason };
  return { ...base, verdict: 'ok' };
}

/**
 * A watch from the first revision on shows the same at every member, up to the revision that all
 * were read to: one response can go beyond it, as when a lease ends meanwhile.
 */
export function checkReplay({ endings: all, revision }: FinalPhaseResult): PropertyResult {
  const endings = all.map((one): MemberEnding => {
    const changes = one.replay.changes?.filter(({ rev }) => rev <= revision);
    return changes === undefined ? one : { ...one, replay: { ...one.replay, changes } };
  });
  const read = endings.filter(({ replay }) => replay.changes !== undefined);
  const [first] = read;
  const changes = first?.replay.changes?.length ?? 0;
  const base = {
    id: 'replay',
    title: 'A watch from the beginning shows the same changes, in order, at every member',
    evidence: { counts: { changes, members: read.length } },
  };
  for (const { member, replay } of read) {
    if (replay.changes !== undefined && replay.problem !== undefined) {
      return { ...base, verdict: 'fail', reason: `${member}: ${replay.problem}` };
    }
  }
  for (const other of read.slice(1)) {
    const difference = firstDifference(first!, other);
    if (difference) {
      const reason = `${first!.member} and ${other.member} replay different changes`;
      const counterexample = { title: reason, lines: difference };
      return { ...base, verdict: 'fail', reason, counterexample };
    }
  }
  const missing = endings.find(({ replay }) => replay.changes === undefined);
  if (missing && missing.replay.changes === undefined) {
    const verdict = read.length === 0 && changes === 0 ? 'skipped' : 'unknown';
    return { ...base, verdict, reason: `${missing.member}: ${missing.replay.reason}` };
  }
  if (endings.length < 2) return { ...base, verdict: 'skipped', reason: nothingToCompare };
  if (revision > 0 && changes > 0) return { ...base, verdict: 'ok' };
  return { ...base, verdict: 'unknown', reason: 'nothing was changed' };
}

function firstDifference(a: MemberEnding, b: MemberEnding): readonly string[] | undefined {
  const [left, right] = [a.replay.changes ?? [], b.replay.changes ?? []];
  for (let i = 0; i < Math.max(left.length, right.length); i += 1) {
    const [one, other] = [JSON.stringify(left[i]), JSON.stringify(right[i])];
    if (one !== other) {
      return [
        `${a.member}: ${one ?? 'no more changes'}`,
        `${b.member}: ${other ?? 'no more changes'}`,
      ];
    }
  }
  return undefined;
}
