/** The situations of `verify`: selects them, runs them in worker processes, and notes the rest. */
import { join } from 'node:path';
import {
  hasTag,
  isInProfile,
  makeTarget,
  needsMinutes,
  runSituations,
  situations,
  SituationWorkers,
  withoutUsers,
  type ProfileName,
  type Situation,
} from '../../../chaos';
import type { CheckResult, TargetReport } from '../../../reports';
import {
  candidateIssues,
  issuesFoundBy,
  mayHaveAnyOf,
  upstreamOf,
} from '../../../reports/diagnosis/upstream';
import { counted, listed } from '../../basics/words';
import type { WorkloadsRequest } from './workloadsPart';

export interface SituationsRequest extends WorkloadsRequest {
  /** Time budget for the situations, or `all` to run every short one. Default 0. */
  readonly situationSeconds?: number | 'all';
  /** Names of the situations to run. Default: all. */
  readonly situations?: readonly string[] | undefined;
  /** The kind of client that the store is tested for. Default `etcd`. */
  readonly profile?: ProfileName;
}

export interface SituationsOptions {
  readonly directory: string;
  readonly onMeasured: () => void;
  readonly onProgress: (finished: readonly Situation[]) => void;
}

export interface SituationsPart {
  readonly results: readonly CheckResult[];
  readonly notes: readonly string[];
}

/** More names than this would bury the findings. The report lists them all. */
const NAMES_MAX = 6;

export function selectSituations(request: SituationsRequest): readonly Situation[] {
  const { target, situationSeconds = 0, profile = 'etcd', situations: names } = request;
  if (situationSeconds === 0 || target.kind === 'endpoints') return [];
  // With `--auth`, default to the permission tests, since auth makes no difference to the others.
  const hasAuth = 'auth' in target && target.auth === true;
  const isChosen = (test: Situation): boolean =>
    names?.includes(test.name) ?? (!hasAuth || hasTag(test, 'permissions'));
  return situations.filter((test) => isInProfile(test, profile) && isChosen(test));
}

export async function situationsPart(
  request: SituationsRequest,
  { directory, onMeasured, onProgress }: SituationsOptions,
): Promise<SituationsPart> {
  const { situationSeconds, endMs, profile = 'etcd', progress, seed, signal } = request;
  const selected = selectSituations(request);
  if (selected.length === 0) return { results: [], notes: [] };
  const target = withoutUsers(request.target);
  const budget = situationSeconds === 'all' ? undefined : situationSeconds;
  const secondsToEnd = endMs === undefined ? undefined : (endMs - performance.now()) / 1_000;
  let store: TargetReport | undefined;
  let notes: readonly string[] = [];
  await using workers = new SituationWorkers(target);
  const results = await runSituations({
    situations: selected,
    seconds: budget ?? secondsToEnd,
    isStrict: budget === undefined,
    isExpectedToFail: (situation) =>
      store !== undefined &&
      (mayHaveAnyOf(issuesFoundBy(situation.name), store) ||
        (store.name === 'etcd' && hasTag(situation, 'unreported'))),
    isReportedUpstream: ({ name }, finding) =>
      store !== undefined && upstreamOf(candidateIssues(name, finding), store) !== undefined,
    memberCount: request.memberCount,
    profile,
    seed,
    signal,
    directory: join(directory, 'situations'),
    runOnce: workers.run,
    makeCluster: (part, options) => makeTarget(target, part, options, signal),
    onMeasured,
    onProgress,
    onNotice: (text) => progress.line(text),
    onTarget: (report) => request.onTarget?.((store = report)),
    onLeftOut: (leftOut) => (notes = leftOutNotes(leftOut)),
  });
  const count = results.filter(({ verdict }) => verdict === 'ok' || verdict === 'fail').length;
  progress.line(`situations: ${count} completed`);
  return { results, notes };
}

/** Says which situations did not run, and how to run them. */
export function leftOutNotes(leftOut: readonly Situation[]): readonly string[] {
  const short = leftOut.filter((test) => !needsMinutes(test)).map(({ name }) => name);
  const shortNote =
    `No time for ${counted(short.length, 'situation')}: ${listed(short, NAMES_MAX)}. ` +
    'A run without --minutes or --situation-seconds includes every short situation.';
  const longNotes = leftOut.filter(needsMinutes).map(({ name, seconds }) => {
    const minutes = Math.ceil(seconds / 60);
    return `Did not run ${name}, which takes ${minutes} minutes. Use --situation ${name}.`;
  });
  return [...(short.length > 0 ? [shortNote] : []), ...longNotes];
}
