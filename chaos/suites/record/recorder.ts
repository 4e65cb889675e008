/** Runs the parts of a record on builds, several at a time. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { getOrInsert } from '../../../models/lookups';
import { isInternalError } from '../../../src/base/helpers/internalError';
import type { OpenedBuild, BuildOptions } from '../../plans/search/openBuild';
import { stopReasonOf, Undecided, Unsupported, type MakeCluster } from '../../stage';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import { isNotCapable } from '../../cluster/targets/target';
import type { ProfileName } from '../../stage/workloads/profile';
import type { Validated } from '../table/results';
import type { ValidateOptions } from '../table/validate';
import { MachineBusy } from '../../time/clock';
import { settleAll } from '../../time/wait';
import { Recording, type Fact, type Part, type PartContext, type StoredRecord } from './facts';
import { withoutNumbers } from '../sampleCalls/observe';
import { flagsOf, spelledFor } from './parts/flags';
import type { Seen } from '../sampleCalls/seen';

/** A part waits for most of its time. */
const CLUSTERS_PER_CORE = 5;
/** This process would be the bottleneck of any more. */
const CLUSTERS_MAX = 12;

/** What a record needs of a build. */
export interface RecordedBuild {
  readonly choice: TargetChoice;
  /** Returns the file that caches its record, if its program and settings can be identified. */
  cacheFile?(profile: ProfileName): string | undefined;
  /** Describes a cluster, to learn what it can do. */
  readonly makeCluster: MakeCluster;
  /** Prepares the build for running plans. @throws the error that keeps it from starting. */
  open(options: BuildOptions): Promise<OpenedBuild>;
  table(options: Omit<ValidateOptions, 'cluster'> & BuildOptions): Promise<Validated>;
  record(part: Part, recording: Recording, context: PartContext): Promise<void>;
}

export class Recorder {
  /** The flags of the build or the stored record with which this one is compared. */
  otherFlags: Seen | undefined;
  /** What is known of that build before this one is recorded. */
  otherRecord: StoredRecord | undefined;
  /** The cache of the program as it was before the run. */
  readonly cacheFile: string | undefined;
  private readonly firsts = new Map<string, Promise<Recording>>();
  private ownFlags: Promise<Seen | undefined> | undefined;
  private runCount = 0;

  constructor(
    private readonly build: RecordedBuild,
    private readonly place: BuildOptions & Pick<ValidateOptions, 'onTarget'>,
    private opened?: OpenedBuild | Promise<OpenedBuild>,
  ) {
    this.cacheFile = this.currentCacheFile();
  }

  /** Returns the first recording of a part, and makes it if there is none. */
  first(part: Part): Promise<Recording> {
    return getOrInsert(this.firsts, part.name, () => this.recordWhole(part));
  }

  /** Returns the flags that the build lists, or accepts. */
  flags(): Promise<Seen | undefined> {
    return flagsOf({ ...this.place, makeCluster: this.build.makeCluster }, this.otherFlags);
  }

  /** Whether the program was replaced during the run, so that its facts may be of two builds. */
  get wasRebuilt(): boolean {
    return this.currentCacheFile() !== this.cacheFile;
  }

  /** Whether a recording has got all the flags that it would get without a comparison. */
  hasAllFlags({ flags }: Recording): boolean {
    return flags.every((flag) => this.isShared(flag));
  }

  /** Takes earlier recordings as the first ones of their parts. */
  adopt(recordings: ReadonlyMap<string, Recording>): void {
    for (const [name, one] of recordings) this.firsts.set(name, Promise.resolve(one));
  }

  recorded(name: string): Promise<Recording | undefined> {
    return Promise.resolve(this.firsts.get(name));
  }

  /** A part that ends early gets a second try, unless that would lose a crash. */
  async recordWhole(part: Part): Promise<Recording> {
    const recording = await this.record(part);
    const isFinal =
      recording.failure === undefined || recording.incidents.some(({ finding }) => finding.crash);
    return isFinal || this.place.signal.aborted ? recording : this.record(part);
  }

  async record(part: Part, only?: readonly Fact[]): Promise<Recording> {
    const { build, place } = this;
    const { signal, profile, onTarget } = place;
    const directory = join(place.directory, String(++this.runCount));
    const recording = new Recording();
    try {
      signal.throwIfAborted();
      await build.record(part, recording, {
        choice: build.choice,
        makeCluster: build.makeCluster,
        open: () =>
          Promise.resolve(
            (this.opened ??= build.open({
              profile,
              signal,
              directory: join(place.directory, 'plans'),
            })),
          ),
        table: (rows) => build.table({ profile, signal, onTarget, directory, only: rows }),
        allowed: async (wanted) => {
          const own = (await (this.ownFlags ??= this.flags())) ?? {};
          const flags = wanted.flatMap((flag) => spelledFor(own, flag) ?? []);
          recording.flags.push(...flags);
          return flags.filter((flag) => this.isShared(flag));
        },
        otherFlags: this.otherFlags,
        proven:
          (only ? await this.recorded(part.name) : this.otherRecord?.get(part.name))?.signatures ??
          [],
        isKubernetes: profile === 'kubernetes',
        earlier: part.after && (await this.first(part.after)),
        directory,
        signal,
        only,
      });
    } catch (error) {
      if (isInternalError(error) && !signal.aborted) throw error;
      const reason = (error as Error).message.split('\n', 1)[0]!;
      if (error instanceof Unsupported || isNotCapable(error)) recording.skipped.push(reason);
      else recording.failure = withoutNumbers(reason);
      recording.error = error as Error;
      // Only what the store has responded, or a crash, shows why it cannot finish a part.
      const isOfStore = error instanceof Undecided || recording.incidents.length > 0;
      recording.isInconclusive =
        error instanceof MachineBusy || (recording.failure !== undefined && !isOfStore);
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
    // A stop ends waits early, so what was recorded around it proves nothing.
    const stopped = signal.aborted && {
      failure: stopReasonOf(signal),
      isInconclusive: true,
      validated: recording.validated,
    };
    return stopped ? Object.assign(new Recording(), stopped) : recording;
  }

  private currentCacheFile(): string | undefined {
    try {
      return this.build.cacheFile?.(this.place.profile);
    } catch (error) {
      // The program may be missing for a moment while it is being rebuilt.
      if (isInternalError(error)) throw error;
      return undefined;
    }
  }

  private isShared(flag: string): boolean {
    return this.otherFlags === undefined || spelledFor(this.otherFlags, flag) !== undefined;
  }
}

/**
 * Does some work with `clusterCount` clusters for each part. The leading parts have the machine to
 * themselves, so that the first changes show soon. `untilIdle` is awaited before each later group.
 */
export async function forEachPart(
  parts: readonly Part[],
  { cores, clusterCount }: { readonly cores: number; readonly clusterCount: number },
  work: (part: Part) => Promise<void>,
  untilIdle?: () => Promise<unknown>,
): Promise<void> {
  const length = Math.min(CLUSTERS_MAX, CLUSTERS_PER_CORE * cores) / clusterCount;
  const groups = Map.groupBy(parts, (part) => (part.isAlone ? part : part.isLeading));
  const long: Promise<void>[] = [];
  const runGroups = async (): Promise<void> => {
    for (const group of groups.values()) {
      const queue = group.filter(({ isLong }) => !isLong);
      const lane = async (): Promise<void> => {
        try {
          while (queue.length > 0) await work(queue.shift()!);
        } finally {
          // After an error, no further part starts.
          queue.length = 0;
        }
      };
      await untilIdle?.();
      long.push(...group.filter(({ isLong }) => isLong).map(work));
      // The error is reported below.
      for (const one of long) one.catch(() => undefined);
      await settleAll(Array.from({ length }, lane));
    }
  };
  await runGroups().finally(() => settleAll(long));
}
