/**
 * A recovery drill: restores a backup, takes the members through five recoveries under a small
 * load, and then compares their data and checks the load's history. It stops at the first failure.
 */
import { rm } from 'node:fs/promises';

import { inconclusive, skipped, type CheckResult, type RunReport } from '../../../../reports';
import {
  DRILL_TARGET,
  backupLine,
  drillLines,
  drillWarnings,
  nightWarnings,
  type BackupFile,
  type DrillFigures,
  type TimedStep,
} from '../../../../reports/result/drills';
import { formatSeconds, peakMemoryMiB, verdictLabels } from '../../../../reports/result/runReport';
import { MaintenanceService } from '../../../../src/api';
import { logWindow } from '../../../../src/etcd/advice/logWindow';
import { isInternalError } from '../../../../src/base/helpers/internalError';
import { GIB, MIB } from '../../../../src/base/helpers/sizes';
import { listed } from '../../../../src/base/helpers/words';
import { emptyReport, reportOf, type ReportOptions } from '../../../run/report';
import { decided } from '../../../suites/harness/scenario';
import { Stage } from '../../../stage';
import { isNotCapable } from '../../../cluster/targets/target';
import { WaitTimeout } from '../../../time/wait';
import { assertSameVersion } from '../plan';
import { baselineOf, compare, type ClusterBaseline } from '../upgradeMembers';
import type { Backup } from './backup';
import { choiceNotes, choiceWarnings, type FolderFile } from './backupFolder';
import { readBackupKeys } from './backupKeys';
import { checkLimits, checkQuota, stepChecks, type DrillLimits, type StepName } from './checks';
import {
  compareWithCluster,
  kindsToCount,
  skippedComparison,
  unansweredComparison,
  type Comparison,
  type LiveReader,
} from './comparison';
import { StepFailure } from './failures';
import { openFinishedBackup } from './finishedBackup';
import { KeyCensus } from './keyCensus';
import {
  assertStaysLocal,
  lagWritesOf,
  logFlagsOf,
  OWN_PREFIX,
  quotaOf,
  RestoredMembers,
  type MemberSettings,
} from './members';
import { Recoveries } from './steps';

export interface DrillOptions extends MemberSettings, DrillLimits, ReportOptions {
  readonly backup: string;
  /** Reads the cluster that the backup is compared with. Default: there is no comparison. */
  readonly readCluster?: LiveReader | undefined;
  readonly seed: string;
  /** The directory of the run. It gets only the history of the load. */
  readonly directory: string;
  readonly onProgress: (text: string) => void;
  readonly onStep: (line: string) => void;
}

interface Restored {
  readonly backup: Backup;
  readonly stage: Stage;
  readonly recoveries: Recoveries;
  readonly baseline: ClusterBaseline;
  readonly census: KeyCensus;
}

/** A wait may take this long, and as long again for each whole GiB of data. */
const WAIT_LIMIT_MS = 120_000;
/** Some watchers of the usual load ask for open ranges, which would include the backup's keys. */
const load = { isAlone: true, clients: 3, watchers: 0, pauseMs: 50 };
/** The load must succeed this often before each recovery, so that there is something to lose. */
const OPERATIONS_PER_STEP = 30;
const DEACTIVATE_ALARM = 2;

/** @throws TargetError if the flags, the version or the machine do not allow a drill. */
export async function drill(options: DrillOptions): Promise<RunReport> {
  assertStaysLocal(options.flags);
  await using run = new Drill(options);
  return await run.report();
}

class Drill implements AsyncDisposable {
  private readonly results: CheckResult[] = [];
  private readonly seconds: Partial<Record<TimedStep, number>> = {};
  private stage: Stage | undefined;
  private recoveries: Recoveries | undefined;
  private file: BackupFile | undefined;
  private fileNotes: readonly string[] = [];
  private fileWarnings: readonly string[] = [];
  private stoppedAt: StepName | undefined;
  private comparison: Comparison | undefined;

  constructor(private readonly options: DrillOptions) {}

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stage?.close();
  }

  async report(): Promise<RunReport> {
    const { options, results, seconds } = this;
    // The target has no version, so that the trend of a backup continues across upgrades.
    const how = `restored with etcd ${options.etcd.version}`;
    const target = { name: DRILL_TARGET, how, memberCount: 3 };
    const restored = await this.step('restore', () => this.restore());
    const { file } = this;
    const comparison =
      options.readCluster && (this.comparison ?? skippedComparison('the backup was not opened'));
    results.push(...(comparison?.results ?? []));
    const fileNotes = [...this.fileNotes, ...(comparison?.notes ?? [])];
    const ofFile = { ...(file && { backup: file }), notes: fileNotes };
    if (restored === undefined)
      return { ...emptyReport(options, DRILL_TARGET, how), ...ofFile, properties: results };
    await this.exercise(restored);
    const { backup, stage, baseline, census } = restored;
    const { mostEntries } = logWindow({ ...logFlagsOf(options.flags), ...options.etcd });
    const run = stage.result([]);
    const figures: DrillFigures = {
      revision: backup.revision,
      keys: baseline.contents.keys,
      unleasedKeys: census.unleasedKeys,
      objects: census.objects,
      keysMin: options.minKeys,
      rewritten: census.rewritten && { ...census.rewritten, logEntries: mostEntries },
      entryBytes: census.entryBytes || undefined,
      databaseBytes: backup.databaseBytes,
      liveKeys: census.liveKeysIn(backup),
      warnings: [...this.fileWarnings, ...(comparison?.warnings ?? [])],
      quotaBytes: quotaOf(options.flags),
      memoryBytes: Math.round(peakMemoryMiB(run.series) * MIB) || undefined,
      seconds,
    };
    const quota = checkQuota(figures, backup.records.alarms.includes('NOSPACE'));
    const properties = [...results, quota, ...checkLimits(figures, options)];
    const notes = [
      ...ofFile.notes,
      ...drillLines(figures),
      ...drillWarnings(figures),
      ...nightWarnings(figures, file!),
    ];
    return { ...reportOf([run], options), ...ofFile, target, properties, notes, drill: figures };
  }

  private noteChoice(chosen: FolderFile, newer: readonly FolderFile[]): void {
    const { path, modifiedMs } = chosen;
    const { maxAge, onStep } = this.options;
    this.file = {
      path,
      modifiedAt: new Date(modifiedMs).toISOString(),
      ageSeconds: Math.max(0, Math.round((Date.now() - modifiedMs) / 1_000)),
      ageSecondsMax: maxAge && maxAge * 3_600,
    };
    this.fileNotes = [backupLine(this.file), ...choiceNotes(chosen, newer, Date.now())];
    this.fileWarnings = choiceWarnings(newer);
    for (const note of this.fileNotes) onStep(note);
  }

  /** A mismatch does not stop the drill, since the backup may be the only one there is. */
  private async compareLive(backup: Backup, readCluster: LiveReader): Promise<Comparison> {
    const { signal, onProgress } = this.options;
    onProgress('reading the observed cluster');
    const keys = await readBackupKeys(backup.snapshot, signal);
    const live = await readCluster(kindsToCount(keys));
    onProgress('restore: running');
    if (typeof live === 'string') return unansweredComparison(live);
    const memberIds = backup.records.members.map(({ id }) => id);
    return compareWithCluster({ ...keys, revision: backup.revision, memberIds }, live);
  }

  private async restore(): Promise<Restored> {
    const { options } = this;
    const { etcd, flags, scratch, signal, seed, directory, timeLimit = {} } = options;
    const backup = await openFinishedBackup({
      source: options.backup,
      directory: scratch,
      signal,
      onChoice: (file, newer) => this.noteChoice(file, newer),
      onWait: (path) => options.onProgress(`waiting for ${path}, which may still be written`),
    });
    if (options.readCluster) this.comparison = await this.compareLive(backup, options.readCluster);
    assertSameVersion(this.file!.path, backup.records, etcd.version);
    if (backup.records.alarms.includes('CORRUPT'))
      throw new StepFailure('the backup has a CORRUPT alarm, so a restored cluster serves no keys');
    const healLimitMs = Math.max(
      WAIT_LIMIT_MS * (1 + Math.floor(backup.databaseBytes / GIB)),
      ...Object.values(timeLimit).map((limit) => Math.ceil(limit * 1_000)),
    );
    const members = new RestoredMembers(backup, options, healLimitMs);
    const stageOptions = { name: 'drill', seed, directory, signal, healLimitMs };
    const stage = (this.stage = await Stage.open(members.target, stageOptions));
    const recoveries = (this.recoveries = new Recoveries(stage, lagWritesOf(flags)));
    const { client } = recoveries;
    // A long request, such as a defragmentation, must not delay Ctrl-C.
    stage.signal.addEventListener('abort', () => client.close());
    // The check of the quota reports a NOSPACE alarm. The other steps need a copy that can write.
    const alarm = (request: { action: number; memberID: bigint; alarm: number }) =>
      stage.retried(() => client.call(MaintenanceService.alarm, request));
    const { alarms } = (await alarm({ action: 0, memberID: 0n, alarm: 0 })).value;
    for (const raised of alarms) await alarm({ ...raised, action: DEACTIVATE_ALARM });
    await recoveries.untilWritable();
    this.seconds.restore = members.restoreSeconds;
    await rm(backup.snapshot);
    const census = new KeyCensus(backup.revision);
    const scan = { excludedPrefix: OWN_PREFIX, signal, onKey: census.add.bind(census) };
    const baseline = await baselineOf(client, stage.names, scan);
    if (baseline.contents.keys === 0) throw new StepFailure('the backup is empty: it has no keys');
    return { backup, stage, recoveries, baseline, census };
  }

  private async exercise({ stage, recoveries, baseline }: Restored): Promise<void> {
    const clients = stage.clients('register', load);
    const recover = (name: TimedStep, work: () => Promise<number>): Promise<void> =>
      this.step(name, async () => {
        await clients.acknowledged(OPERATIONS_PER_STEP);
        this.seconds[name] = await work();
      });
    await recover('failover', () => recoveries.failover());
    await recover('catch-up', () => recoveries.catchUp());
    await recover('replace', () => recoveries.replace());
    await recover('defragment', () => recoveries.defragment());
    await recover('restart', () => recoveries.restart());
    await this.step('data', async () => {
      await clients.acknowledged(OPERATIONS_PER_STEP);
      this.results.push(...(await clients.properties()));
      const scan = { excludedPrefix: OWN_PREFIX, signal: stage.signal };
      const differences = await compare(recoveries.client, baseline, scan);
      if (differences.length > 0) throw new StepFailure(listed(differences, 3));
    });
    await stage.close();
  }

  /** Runs a step and records its check. Returns undefined unless it has passed. */
  private async step<T>(name: StepName, work: () => Promise<T>): Promise<T | undefined> {
    const { onProgress, onStep } = this.options;
    const check = stepChecks[name];
    if (this.stoppedAt !== undefined) {
      this.results.push(skipped(check, `the drill stopped at the ${this.stoppedAt} step`));
      return undefined;
    }
    onProgress(`${name}: running`);
    try {
      const value = await work();
      const seconds = name === 'data' ? undefined : this.seconds[name];
      this.results.push(decided(check, seconds === undefined ? {} : { seconds }, false));
      onStep(`${name}: done${seconds === undefined ? '' : ` in ${formatSeconds(seconds)}`}`);
      return value;
    } catch (error) {
      const result = this.resultOf(name, error as Error);
      this.results.push(result);
      this.stoppedAt = name;
      onStep(`${name}: ${verdictLabels[result.verdict]}`);
      return undefined;
    }
  }

  private resultOf(name: StepName, error: Error): CheckResult {
    const check = stepChecks[name];
    if (this.options.signal.aborted) return inconclusive(check, {}, 'interrupted');
    if (isNotCapable(error) || isInternalError(error)) throw error;
    // A crash explains whatever error has followed it.
    const crash = this.recoveries?.crash;
    const hasFailed = crash || error instanceof StepFailure || error instanceof WaitTimeout;
    if (!hasFailed) return inconclusive(check, {}, error.message);
    return decided(check, {}, { observed: crash ?? error.message });
  }
}
