/** `validate --baseline`: compares the compatibility tables and the responses of two builds. */
import { join } from 'node:path';

import type { ApiTable } from '../../reports';
import type { Trial } from '../../reports/changes';
import type { BaselineComparison } from '../../reports/runReport';
import type { ProfileName } from '../workloads/profile';
import { compareBuilds, mayBeWorseOnOther } from '../run/compare';
import { rowsOf } from '../validate/rows';
import { validate } from '../validate/validate';
import { makeTarget, type TargetChoice } from '../targets/makeTarget';
import { settleAll } from '../waits/wait';
import { blameBaseline, openBuild, otherSide, Turns, type Pair, type Side } from './openBuild';
import { compareResponses } from './responses';
import { crashesIn } from './results';
import { planCounts, sequentialPlans } from './sequentialPlans';
import { trialOf } from './trials';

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
/** The most runs on each build, by the build on which a row was worse. */
const runLimits = { target: 60, baseline: 12 };

function rankIn({ findings }: ApiTable, what: string): number | undefined {
  return ranks[findings.find((row) => row.what === what)?.result ?? 'notTested'];
}

export async function validateWithBaseline(options: ValidationOptions): Promise<ComparedTable> {
  const { targets, profile = 'etcd', directory, signal, onProgress } = options;
  const place = (name: string) => ({ profile, signal, directory: join(directory, name) });
  const builds = {
    target: await openBuild(targets.target, place('target')),
    baseline: await openBuild(targets.baseline, place('baseline')).catch(blameBaseline(signal)),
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
  const trials = await rowTrials(first, tableOf, signal);
  const plans = sequentialPlans(builds, 'validate', options.planCount ?? planCounts.usual);
  const compared = await compareResponses({ builds, plans, signal, onProgress });
  const findings = [...trials, ...crashesIn(compared).map(({ trial }) => trial)];
  const responses = compared.changes.filter(({ crash }) => crash === undefined);
  const untried = findings.find(({ outcome }) => outcome === 'untried');
  const doubt =
    (untried && `"${untried.title}": ${untried.reason}`) ?? doubtAbout(first) ?? compared.doubt;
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

/** Compares each row that is wrong on either build, or that is worse on one than on the other. */
async function rowTrials(
  first: Pair<ApiTable>,
  tableOf: (side: Side, only?: readonly string[]) => Promise<ApiTable>,
  signal: AbortSignal,
): Promise<readonly Trial[]> {
  const suspects = rowsOf(first.target.profile).flatMap((row) => {
    const [now, old] = [rankIn(first.target, row.what), rankIn(first.baseline, row.what)];
    if (now === undefined || ((old ?? now) === now && now !== ranks.wrong)) return [];
    const worst = Math.max(now, old ?? 0);
    return { ...row, worst, finder: now === worst ? 'target' : 'baseline' } as const;
  });
  const open = new Set(suspects);
  const tables: Pair<Promise<ApiTable>[]> = { target: [], baseline: [] };
  const turns = new Turns(undefined, 1);
  // The open rows share each further table.
  const tableAt = (side: Side, number: number): Promise<ApiTable> =>
    (tables[side][number] ??= turns.take(() => {
      if (signal.aborted) return Promise.resolve({ ...first[side], findings: [] });
      const rows = [...open];
      return tableOf(
        side,
        rows.some((one) => one.isSummary) ? undefined : rows.map(({ what }) => what),
      );
    }));
  const compare = async (suspect: (typeof suspects)[number], finder: Side): Promise<Trial> => {
    const { what, title, worst } = suspect;
    const compared = await compareBuilds({
      again: async (role, number) => {
        const rank = rankIn(
          await tableAt(role === 'own' ? finder : otherSide(finder), number),
          what,
        );
        return rank === undefined ? undefined : rank >= worst;
      },
      goesOn: ({ own }) => own.runs < runLimits[finder] && !signal.aborted,
      precedent: () => (rankIn(first[otherSide(finder)], what) === worst ? 'shown' : undefined),
      change: finder === 'target' ? 'regression' : 'fixed',
    });
    if (finder === 'baseline' && mayBeWorseOnOther(compared)) return compare(suspect, 'target');
    open.delete(suspect);
    return trialOf({ signature: what, title }, finder, compared);
  };
  return settleAll(suspects.map((one) => compare(one, one.finder)));
}
