/** A user's job on a fake store: the real search, triage, files and exit code, without clusters. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import fc from 'fast-check';
import { plans } from '../../../../chaos/plans/draw/drawPlan';
import { featureNames } from '../../../../chaos/plans/draw/features';
import { offeredFlags } from '../../../../chaos/plans/format/flags';
import type { Executor } from '../../../../chaos/plans/execute/executor';
import { Random } from '../../../../chaos/time/random';
import { emptyReport } from '../../../../chaos/run/report';
import { explore } from '../../../../chaos/suites/searches/explore/explore';
import type { Stage } from '../../../../chaos/stage';
import type { Finding } from '../../../../models';
import { overallVerdict, requireEvidence, type RunReport } from '../../../../reports';
import type { Replay } from '../../../../reports/result/changes';
import { nightlyFindings } from '../../../../reports/nights/findings';
import { nightVerdict } from '../../../../reports/nights/headline';
import { nightsOf } from '../../../../reports/nights/nights';
import { storedRuns } from '../../../../reports/result/storedRuns';
import { writeJson } from '../../../../reports/write/json';
import { exitCodeOf } from '../../../base/runtime/command/exitCodes';
import { decideWith, openKnownFile } from '../../knownOptions';
import { earlierDefects } from '../../knownPlans';
import type { FakeStore } from './fakeStore';

/** Raw calls and the features without an event would only make the plans longer. */
const UNUSED = /^(?:calls|contention|tls|data|quota|limits|gateway|manyLeases|slowWatches|flags)$/;
const features = featureNames.filter((name) => !UNUSED.test(name));
const OF_PEERS = /^(?:partition|messages|damage|tampering|snapshot|leadership|membership|unsafe)/;
export const scope = {
  features: new Map([
    [1, features.filter((name) => !OF_PEERS.test(name))],
    [3, features],
  ]),
  flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
  isKubernetes: false,
  isLive: false,
};
/** Jobs share these cases, because drawing them takes longer than the rest of a job. */
const pool = fc.sample(plans(scope, false), { seed: 1, numRuns: 500 });
export const drawn = fc.noBias(fc.constantFrom(...pool));
const CASES = 16;
/** Budgets are times, so each run of a plan advances the clock of a breadth-first search. */
const RUN_MS = 500;
const DAY_MS = 86_400_000;

export interface JobRun {
  readonly code: number;
  readonly findings: readonly Finding[];
  /** The findings that make the job fail. */
  readonly alarms: readonly Finding[];
  readonly doubts: readonly string[];
}

export class Job {
  private count = 0;

  /** A nightly job passes `--earlier`, and takes its exit code from `report --only-new`. */
  constructor(
    private readonly directory: string,
    private readonly isNightly: boolean,
  ) {}

  async run(store: FakeStore, seed: string, accepts: boolean): Promise<JobRun> {
    const { directory, isNightly } = this;
    const [file, nights] = [join(directory, 'known.yaml'), join(directory, 'nights')];
    const place = join(nights, String(++this.count));
    const known = accepts || existsSync(file) ? openKnownFile(file, accepts) : undefined;
    const sources = { ...(known && { known }), ...(isNightly && { earlier: nights }), blind: true };
    const replays: Replay[] = [];
    const earlier = earlierDefects(sources);
    const results = await searchOn(store, seed, place, {
      ...earlier,
      onReplays: (all) => replays.push(...all),
    });
    const run: RunReport = {
      ...emptyReport({ title: 'chaos explore', command: '' }, 'reference', ''),
      startedAt: new Date(this.count * DAY_MS).toISOString(),
      properties: requireEvidence(results),
      replays,
    };
    const report = decideWith(run, known);
    const { properties } = report;
    const findings = properties.flatMap(({ finding }) => finding ?? []);
    const doubts = properties.flatMap((one) => (one.verdict === 'unknown' ? one.reason! : []));
    if (!isNightly) {
      const alarms = properties.flatMap((one) => (one.known ? [] : (one.finding ?? [])));
      return { code: exitCodeOf(overallVerdict(properties)), findings, alarms, doubts };
    }
    mkdirSync(place, { recursive: true });
    writeFileSync(join(place, 'result.json'), writeJson(report));
    const all = nightsOf(storedRuns(nights).runs);
    const alarms = nightlyFindings(all, 'new').map(({ tracks }) => tracks[0]!.property.finding!);
    return { code: exitCodeOf(nightVerdict(all, true)), findings, alarms, doubts };
  }
}

/** Returns as much of a stage as a search needs. */
export function stageOf(seed: string): Stage {
  const nothing = (): void => undefined;
  return {
    random: new Random(seed),
    target: { description: { target: 'reference' } },
    options: {},
    notes: [],
    progress: nothing,
    faults: { countUnrecorded: nothing },
  } as unknown as Stage;
}

async function searchOn(
  store: FakeStore,
  seed: string,
  directory: string,
  earlier: ReturnType<typeof earlierDefects>,
): ReturnType<typeof explore> {
  const { signal } = store.stop;
  const stopReason = (): string | undefined => (signal.reason as Error | undefined)?.message;
  // With the usual admission of cases, a job would depend on the load of this machine.
  const hasRoom = (count: number): boolean => count < 3;
  const opened = { scope, executor: store as unknown as Executor, directory, signal, stopReason };
  const { endOfShrinking } = store.weather;
  const turn = endOfShrinking && {
    mayShrink: (hasDoneSlice: boolean) => hasDoneSlice,
    shrinkMsLeft: () => Math.max(0, endOfShrinking - store.runCount) * RUN_MS,
    isContested: () => false,
  };
  performance.now = () => (turn ? store.runCount * RUN_MS : 0);
  try {
    return await explore({ ...opened, drawn, hasRoom }, stageOf(seed), {
      isShort: false,
      earlier,
      ...(turn && { turn }),
      work: { cases: CASES },
    });
  } finally {
    Reflect.deleteProperty(performance, 'now');
  }
}
