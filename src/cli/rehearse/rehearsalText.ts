/** The output of `crucible rehearse`, and its overall verdict. */
import {
  upgradePath,
  type RehearsalPlan,
  type RehearsalStep,
  type RehearsalWarning,
} from '../../../chaos';
import type { Verdict } from '../../../reports';
import { bytesText } from '../../etcd/advice';

const LOG_WIDTH_MAX = 200;

export interface RehearsalOutcome {
  readonly warnings: readonly RehearsalWarning[];
  readonly steps: readonly RehearsalStep[];
  /** Why the rehearsal stopped before its last step. */
  readonly stopped?: string | undefined;
}

/** `unknown`: the data survived, but the real upgrade has risks that were not tested. */
export function verdictOf({
  warnings,
  steps,
  stopped,
}: RehearsalOutcome): Exclude<Verdict, 'skipped'> {
  const hasFailed = steps.some(
    ({ differences = [], failure }) => differences.length > 0 || failure?.isLate === false,
  );
  if (hasFailed) return 'fail';
  const isIncomplete = stopped !== undefined || steps.some(({ failure }) => failure !== undefined);
  // Warnings do not block if all members ran on their real data, since that tests the risks.
  const usedRealData = steps[0]?.standIns?.length === 0;
  return isIncomplete || (!usedRealData && warnings.some(({ isDoubt }) => isDoubt))
    ? 'unknown'
    : 'ok';
}

const toolsOf = ({ upgrades }: RehearsalPlan): readonly string[] => [
  ...new Set(upgrades.flatMap(({ tool }) => (tool ? `${tool.command} (${tool.version})` : []))),
];

/** Returns the facts about the plan that `--json` adds to its first line. */
export function planFields(plan: RehearsalPlan, name?: string) {
  const { warnings, clusterId, databaseBytes } = plan;
  return { restoredWith: toolsOf(plan), warnings, name, clusterId, databaseBytes };
}

/** Names the upgrade: `prod (cluster 4eacad0ab46878fd), etcd 3.5.36 to 3.6.17`. */
export function planTitle({ upgrades, clusterId }: RehearsalPlan, name?: string): string {
  const id = clusterId && `cluster ${clusterId}`;
  const cluster = name && id ? `${name} (${id})` : (name ?? id);
  return [cluster, `etcd ${upgradePath(upgrades).join(' to ')}`].filter(Boolean).join(', ');
}

export function planText(plan: RehearsalPlan, name?: string): string {
  const { warnings, databaseBytes } = plan;
  const tools = toolsOf(plan).join(', ');
  const sourceText = tools
    ? `restored with ${tools}`
    : `on copies of a database of ${bytesText(databaseBytes)}`;
  const first = `${planTitle(plan, name)}, ${sourceText}\n`;
  const lines = warnings.map(({ what }) => `WARNING: ${what}\n`).join('');
  return first + lines + remedyText(warnings);
}

/** Lists each remedy once, since several warnings can share one. */
function remedyText(warnings: readonly RehearsalWarning[]): string {
  const all = new Set(warnings.map(({ remedy }) => `  Before the real upgrade: ${remedy}\n`));
  return [...all].join('');
}

export function stepText(step: RehearsalStep): string {
  const { what, seconds, pauseSeconds } = step;
  const paused =
    pauseSeconds === undefined ? '' : `; longest write pause ${pauseSeconds.toFixed(1)} s`;
  return `${what} (${seconds.toFixed(1)} s${paused})\n${findingsText(step)}`;
}

export function findingsText({ differences = [], failure }: RehearsalStep): string {
  const lossLines = differences.map((text) => `  LOST OR CHANGED: ${text}\n`).join('');
  if (failure === undefined) return lossLines;
  const reason = failure.reason === undefined ? '' : `  FAILED: ${failure.reason}\n`;
  const log = failure.log.map((line) => `    ${shortLine(line).slice(0, LOG_WIDTH_MAX)}\n`);
  return `${lossLines}${reason}  Member log:\n${log.join('')}`;
}

/** Reduces a JSON log line to its level, message and error. */
function shortLine(line: string): string {
  try {
    const { level, msg, error = '' } = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return [level, msg, error].map(String).filter(Boolean).join('  ');
  } catch {
    return line;
  }
}

function untestedText([first]: readonly RehearsalStep[]): string {
  const standIns = first?.standIns;
  if (standIns === undefined) {
    const missing = 'A snapshot has no Raft log, v2 store or old members';
    return `${missing}, so these were not tested.`;
  }
  const flags = "the members' own flags and certificates were not tested.";
  return standIns.length === 0
    ? `Each member used its own data directory; ${flags}`
    : `${standIns.join(' and ')} started empty (no data directory), so that data and ${flags}`;
}

/** Reports the measured downtime, for planning the real upgrade. */
function timesText(steps: readonly RehearsalStep[]): string {
  const restarts = steps.filter(({ member }) => member !== undefined);
  if (restarts.length === 0) return '';
  const downSeconds = Math.max(...restarts.map(({ seconds }) => seconds)).toFixed(1);
  const pause = Math.max(...restarts.map(({ pauseSeconds }) => pauseSeconds ?? NaN));
  const paused = Number.isNaN(pause) ? '' : `, and writes paused for ${pause.toFixed(1)} s at most`;
  return `On this machine each member was back within ${downSeconds} s${paused}.\n`;
}

export function verdictText(
  verdict: Verdict,
  { warnings, steps, stopped }: RehearsalOutcome,
): string {
  const last = steps.at(-1);
  if (verdict === 'ok') {
    const warningNote = warnings.some(({ isDoubt }) => isDoubt) ? ', despite the warning' : '';
    const details = `${timesText(steps)}${untestedText(steps)}\n`;
    return `PASSED: the upgrade preserved all data${warningNote}.\n${details}`;
  }
  if (last?.failure !== undefined) {
    return `${last.failure.isLate ? 'INCONCLUSIVE' : 'FAILED'}: ${last.what}.\n`;
  }
  const stopText = stopped === undefined ? '' : `The rehearsal stopped early: ${stopped}\n`;
  if (verdict === 'fail') return `${stopText}The upgrade LOST OR CHANGED data; see above.\n`;
  if (stopped !== undefined) return `INCONCLUSIVE. ${stopText}`;
  const what = steps[0]?.standIns ? 'data' : 'snapshot';
  const remedies = remedyText(warnings.filter(({ isDoubt }) => isDoubt));
  const line = `INCONCLUSIVE: the ${what} survived, but the real upgrade can fail (see WARNING).`;
  return `${line}\n${timesText(steps)}${untestedText(steps)}\n${remedies}`;
}
