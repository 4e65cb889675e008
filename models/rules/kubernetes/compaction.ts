/**
 * Checks the compaction protocol of Kubernetes: compactors race to increment the version of one
 * key, and the winner compacts. Reads below that revision must be rejected or fully correct.
 */
import { firstResult } from '../../../src/base/helpers/lists';
import type {
  History,
  Operation,
  RangeOutput,
  TxnInput,
  TxnOutput,
  WatchLog,
} from '../../../src/history';
import { causeOfKind, type FindingKind } from '../../check';
import { findingKinds } from '../../findingKinds';
import { isCurrentGet } from '../rangeOptions';
import { isDeclinedCompaction } from '../responseShape';
import {
  blame,
  defineRule,
  opName,
  precedes,
  ruleResult,
  withCause,
  type RuleResult,
  type Violation,
} from '../rule';
import { blameWatch } from '../watchLines';
import type { ObjectLedger } from './ledger';
import { findMalformedList, findSnapshotMismatch, findWrongTotal } from './lists';
import { COMPACTION_KEY, type ObjectView } from './requests';

const rule = defineRule({
  id: 'kubernetes-compaction',
  title:
    'A read of a compacted revision fails or is correct, and only one client compacts at a time',
  category: 'reads',
  failureTitle: 'The store broke the compaction protocol of Kubernetes',
  needsLuck: true,
});

const wrongCount = causeOfKind(rule.check, 'count', {
  failureTitle: 'A list at an old revision had a wrong count of its objects',
  category: 'api',
});
const twoCompactors: FindingKind = {
  kind: 'compactors',
  category: 'api',
  failureTitle: 'Two compactors both succeeded in comparing the same version of their shared key',
  effect: 'Kubernetes API servers use this comparison to agree on which of them compacts.',
};

const declined: FindingKind = {
  kind: 'compactionDeclined',
  category: 'api',
  failureTitle: "The store let none of Kubernetes' compactors succeed",
  effect: 'Old revisions are removed only if the store compacts by itself.',
};

/** One attempt of a compactor, which compares the version of the compaction key. */
interface CompactAttempt extends VersionRead {
  readonly version: number;
  readonly succeeded: boolean;
}

interface VersionRead {
  readonly operation: Operation;
  /** The compaction key's version: 0 if the key is missing, undefined if it was not returned. */
  readonly shown: number | undefined;
}

function compactAttemptOf(operation: Operation): CompactAttempt | undefined {
  const { f, outcome, input, output } = operation;
  if (f !== 'txn' || outcome !== 'ok' || isDeclinedCompaction(input, output)) return undefined;
  const {
    compare,
    failure: [read],
  } = input as TxnInput;
  const [comparison, ...others] = compare;
  if (comparison?.target !== 'version' || others.length > 0) return undefined;
  if (comparison.result !== 'equal') return undefined;
  const { succeeded, results } = output as TxnOutput;
  const [result] = results;
  const kv = result !== undefined && 'kvs' in result ? result.kvs[0] : undefined;
  const isRead = read?.f === 'range' && isCurrentGet(read.value);
  const shown = succeeded || result === undefined || !isRead ? undefined : (kv?.version ?? 0);
  return { operation, version: Number(comparison.value), succeeded, shown };
}

/** Returns the version of the compaction key that a plain read observed. */
function versionReadOf(operation: Operation): VersionRead | undefined {
  const { f, key, outcome, input, output } = operation;
  if (f !== 'range' || key !== COMPACTION_KEY || outcome !== 'ok') return undefined;
  if (!isCurrentGet(input ?? {})) return undefined;
  return { operation, shown: (output as RangeOutput).kvs[0]?.version ?? 0 };
}

/** Checks Kubernetes' compaction protocol. `isPast` selects reads that compaction may affect. */
export function checkCompaction(
  { operations, watches = [] }: Pick<History, 'operations' | 'watches'>,
  ledger: ObjectLedger,
  isPast: (view: ObjectView) => boolean,
): RuleResult {
  const rounds = operations.flatMap((op) => compactAttemptOf(op) ?? []);
  const pastReads = ledger.views.filter(isPast);
  const checked = rounds.length + pastReads.length;
  const versionReads = operations.flatMap((op) => versionReadOf(op) ?? []);
  const violations = [
    ...pastReads.flatMap((view) => [
      findMalformedList(view) ?? findSnapshotMismatch(view, ledger)?.violation,
      withCause(wrongCount, findWrongTotal(view)),
    ]),
    ...wrongRounds(rounds),
    findDecrease(rounds, [...rounds, ...versionReads]),
    firstResult(watches, (log) => findSkippedRound(log, rounds)),
  ];
  return ruleResult(rule, checked, violations, 'nothing was compacted');
}

/** Finds a response that shows an older version of the compaction key than an earlier write set. */
function findDecrease(
  rounds: readonly CompactAttempt[],
  versionReads: readonly VersionRead[],
): Violation | undefined {
  const successes = rounds.filter(({ succeeded }) => succeeded);
  for (const { operation, shown } of versionReads) {
    if (shown === undefined) continue;
    const newer = successes.find(
      (round) => round.version >= shown && precedes(round.operation, operation),
    );
    if (newer === undefined) continue;
    const message =
      `${opName(operation)} shows ${COMPACTION_KEY} with version ${shown}, after ` +
      `${opName(newer.operation)} had set it to ${newer.version + 1}`;
    return { message, operations: [newer.operation, operation], culprit: operation };
  }
  return undefined;
}

/** Finds a compaction key update that a watch of that key missed. API servers need every update. */
function findSkippedRound(log: WatchLog, rounds: readonly CompactAttempt[]): Violation | undefined {
  const { key, revision = Infinity } = log.request;
  if (key !== COMPACTION_KEY) return undefined;
  const shown = log.responses.flatMap(({ events }) => events.map(({ rev }) => rev));
  const { operation } =
    rounds.find(({ succeeded, operation: { rev = 0 } }) => {
      return succeeded && rev >= revision && rev < (shown.at(-1) ?? 0) && !shown.includes(rev);
    }) ?? {};
  if (operation === undefined) return undefined;
  const message = `watch ${log.name} of ${key} missed the update at revision ${operation.rev}`;
  return { ...blameWatch(message, log, operation), kind: findingKinds.missed };
}

function wrongRounds(rounds: readonly CompactAttempt[]): readonly Violation[] {
  const winners = new Map<number, Operation>();
  const kind = rounds.some(({ succeeded }) => succeeded) ? undefined : declined;
  return rounds.flatMap(({ operation, version, succeeded, shown }): Violation | [] => {
    const attempt = `${opName(operation)} compared the version with ${version}`;
    if (!succeeded) {
      const message = `${attempt} and failed, although the key had that version`;
      return shown === version ? { ...blame(message, operation), ...(kind && { kind }) } : [];
    }
    const other = winners.get(version);
    winners.set(version, operation);
    if (other === undefined) return [];
    const message = `${attempt} and succeeded, although ${opName(other)} also succeeded with it`;
    return { ...blame(message, other, operation), kind: twoCompactors };
  });
}
