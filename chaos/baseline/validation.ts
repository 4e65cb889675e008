/** `validate --baseline`: compares the compatibility tables and the responses of two builds. */
import { join } from 'node:path';

import type { ApiTable, ApiTableRow } from '../../reports';
import type { Trial } from '../../reports/changes';
import type { BaselineComparison } from '../../reports/runReport';
import { chanceLimits, compareBuilds, noRuns, withRun } from '../plans/triage/rates';
import type { ProfileName } from '../profile';
import { rowsOf } from '../validate/rows';
import { validate } from '../validate/validate';
import { makeTarget, type TargetChoice } from '../targets/makeTarget';
import { openBaseline } from './baseline';
import { openBuild, otherSide, type Pair, type Side } from './build';
import { compareResponses } from './responses';
import { crashesIn } from './results';
import { planCounts, sequentialPlans } from './sequentialPlans';

export interface ValidationOptions {
  readonly targets: Pair<TargetChoice>;
  /** Default `etcd`. */
  readonly profile?: ProfileName;
  /** How many plans are drawn to compare responses. Default 40. */
  readonly planCount?: number;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onProgress: (text: string) => void;
}

export interface ComparedTable extends ApiTable {
  readonly baseline: BaselineComparison;
  /** Why the comparison is incomplete, if it is. */
  readonly doubt?: string;
}

/** The outcomes of a row, from the best to the worst. */
const ranks = {
  works: 0,
  differs: 1,
  unsupported: 2,
  wrong: 3,
  noResponse: 3,
  notTested: undefined,
};
const RUNS_MAX = 12;

function rankIn({ findings }: ApiTable, what: string): number | undefined {
  return ranks[findings.find((row) => row.what === what)?.result ?? 'notTested'];
}

export async function validateWithBaseline(options: ValidationOptions): Promise<ComparedTable> {
  const { targets, profile = 'etcd', directory, signal, onProgress } = options;
  const place = (name: string) => ({ profile, signal, directory: join(directory, name) });
  const builds = {
    target: await openBuild(targets.target, place('target')),
    baseline: await openBaseline(targets.baseline, place('baseline')),
  };
  let runCount = 0;
  const tableOf = async (side: Side, only?: readonly string[]): Promise<ApiTable> =>
    validate({
      cluster: await makeTarget(targets[side], join(directory, `run-${++runCount}`), {}, signal),
      profile,
      signal,
      only,
      onProgress: (done, total, call) => onProgress(`${side}: ${done} of ${total}: ${call}`),
    });
  const first = { target: await tableOf('target'), baseline: await tableOf('baseline') };
  const runs = { target: [first.target], baseline: [first.baseline] };
  const trialsNow = () => first.target.findings.flatMap((row) => trialOf(row, runs) ?? []);
  for (let round = 1; round < RUNS_MAX && !signal.aborted; round++) {
    const open = trialsNow().flatMap(({ outcome, signature }) =>
      outcome === 'untried' ? signature : [],
    );
    if (open.length === 0) break;
    const needsAll = rowsOf(profile).some(
      ({ what, isSummary }) => isSummary && open.includes(what),
    );
    for (const side of ['baseline', 'target'] as const)
      runs[side].push(await tableOf(side, needsAll ? undefined : open));
  }
  const plans = sequentialPlans(builds, 'validate', options.planCount ?? planCounts.usual);
  const compared = await compareResponses({ builds, plans, signal, onProgress });
  const findings = [...trialsNow(), ...crashesIn(compared).map(({ trial }) => trial)];
  const responses = compared.changes.filter(({ crash }) => crash === undefined);
  const untried = findings.find(({ outcome }) => outcome === 'untried');
  const doubt = untried?.reason ?? doubtAbout(first) ?? compared.doubt;
  return {
    ...first.target,
    findings: first.target.findings.map((row, i) => ({
      ...row,
      before: first.baseline.findings[i]!.result,
    })),
    baseline: { target: builds.baseline.report, findings, responses },
    ...(doubt && { doubt }),
  };
}

/** A failure that belongs to no row cannot be tried again, and an untested row not be compared. */
function doubtAbout({ target, baseline }: Pair<ApiTable>): string | undefined {
  const oldKinds = baseline.incidents.map(({ kind }) => kind);
  const incident = target.incidents.find(({ kind }) => !oldKinds.includes(kind));
  return incident?.observed ?? target.stopReason ?? baseline.stopReason;
}

/** Compares a row that is wrong on either build, or that is worse on one than on the other. */
function trialOf({ what, title }: ApiTableRow, runs: Pair<readonly ApiTable[]>): Trial | undefined {
  const now = rankIn(runs.target[0]!, what);
  const old = rankIn(runs.baseline[0]!, what);
  if (now === undefined || ((old ?? now) === now && now !== ranks.wrong)) return undefined;
  const worst = Math.max(now, old ?? 0);
  const tallyOf = (side: Side) =>
    runs[side]
      .map((table) => rankIn(table, what))
      .reduce(
        (tally, rank) => withRun(tally, rank === undefined ? undefined : rank >= worst),
        noRuns,
      );
  const tallies = { target: tallyOf('target'), baseline: tallyOf('baseline') };
  const finder = now === worst ? 'target' : 'baseline';
  const change = finder === 'target' ? 'regression' : 'fixed';
  const other = tallies[otherSide(finder)];
  const lastResort = other.failures > 0 ? 'both' : finder === 'baseline' ? 'undecided' : undefined;
  const outcome =
    compareBuilds(tallies[finder], other, chanceLimits[change]) ??
    (other.runs >= RUNS_MAX ? lastResort : undefined);
  const trial = { signature: what, title, ...tallies };
  if (outcome === undefined)
    return { ...trial, outcome: 'untried', reason: `"${title}" has too few runs on both builds` };
  return { ...trial, outcome: outcome === 'only' ? change : outcome };
}
