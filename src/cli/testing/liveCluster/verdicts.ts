/** Checks that a command exited as expected, without false alarms. */
import { issueWithId } from '../../../../reports/defects/upstream';
import { affects } from '../../../../reports/defects/upstreamIssue';
import { exitCodes } from '../../../base/runtime/command/exitCodes';
import type { CliExit } from './crucibleProcess';
import { summarizeProblems, type SideEffectCheck } from './sideEffects';

const OUTPUT_CHARS = 600;

interface ResultRow {
  readonly id: string;
  readonly verdict: string;
  readonly reason?: string;
  readonly finding?: { readonly kind: string; readonly signature?: string };
}

/** The checks, kinds and signatures of finding that etcd-io/etcd#15220 can cause without faults. */
const progressBugNames = [
  'watch-bookmarkable',
  'watch-reliable',
  'watch-prev-kv',
  'progress',
  'regress',
  'api:order-progress-does-not-overtake-events',
];

/** Parts of the signatures of defects that every release of etcd has without faults. */
const deviations = [
  'negative-revision',
  'limit-without-a-sort-order',
  'txn-without-operations',
  'key-written-twice-with-',
];

function knownDefects(version: string): readonly string[] {
  return affects(issueWithId('etcd-io/etcd#15220')!, version) ? progressBugNames : [];
}

function verdictsOf(stdout: string): readonly ResultRow[] | undefined {
  try {
    return (JSON.parse(stdout) as { readonly properties: readonly ResultRow[] }).properties;
  } catch {
    return undefined;
  }
}

/** Checks a command's exit code and verdicts. `expected` is the code if no defect is found. */
export function exitCheck(exit: CliExit, expected: number, version: string): SideEffectCheck {
  const name = `the command exits with code ${expected}`;
  const verdicts = verdictsOf(exit.stdout);
  if (verdicts === undefined) {
    const outputTail = `${exit.stdout}${exit.stderr}`.trim().slice(-OUTPUT_CHARS);
    return { name, problem: `exit code ${exit.code} and no result: ${outputTail}` };
  }
  const known = new Set(knownDefects(version));
  const nameOf = (id: string): string => id.replace(/^.*[/:] ?/, '');
  const isKnown = ({ id, finding }: ResultRow): boolean =>
    known.has(nameOf(id)) ||
    known.has(finding?.kind ?? '') ||
    known.has(finding?.signature ?? '') ||
    deviations.some((part) => finding?.signature?.includes(part));
  // Inconclusive checks are expected in an interrupted run.
  const isAcceptable = ({ verdict }: ResultRow): boolean =>
    ['ok', 'skipped', ...(expected === exitCodes.interrupted ? ['unknown'] : [])].includes(verdict);
  const alarms = verdicts
    .filter((row) => !isAcceptable(row) && !(row.verdict === 'fail' && isKnown(row)))
    .map(({ id, verdict, reason }) => `${id}: ${verdict}${reason ? `: ${reason}` : ''}`);
  const isKnownDefect = verdicts.some(({ verdict }) => verdict === 'fail') && alarms.length === 0;
  const isCodeOk = exit.code === expected || (exit.code === exitCodes.violated && isKnownDefect);
  if (isCodeOk && alarms.length === 0) return { name, problem: undefined };
  return { name, problem: `exit code ${exit.code}: ${summarizeProblems(alarms) ?? 'all passed'}` };
}
