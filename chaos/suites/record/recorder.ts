/** Runs the parts of a record on builds, several at a time. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { getOrInsert } from '../../../models/lookups';
import { isInternalError } from '../../../src/base/helpers/internalError';
import type { OpenedBuild, BuildOptions } from '../../plans/search/openBuild';
import { stopReasonOf, Undecided, Unsupported, type MakeCluster } from '../../stage';
import type { TargetChoice } from '../../cluster/targets/makeTarget';
import { isNotCapable } from '../../cluster/targets/target';
import type { Validated, ValidateOptions } from '../table/validate';
import { MachineBusy } from '../../time/clock';
import { settleAll } from '../../time/wait';
import { Recording, type Fact, type Part, type PartContext } from './facts';
import { withoutNumbers } from './observe';

/** A part waits for most of its time. */
const CLUSTERS_PER_CORE = 5;
/** This process would be the bottleneck of any more. */
const CLUSTERS_MAX = 12;

/** What a record needs of a build. */
export interface RecordedBuild {
  readonly choice: TargetChoice;
  /** Describes a cluster, to learn what it can do. */
  readonly makeCluster: MakeCluster;
  /** Prepares the build for running plans. @throws the error that keeps it from starting. */
  open(options: BuildOptions): Promise<OpenedBuild>;
  table(options: Omit<ValidateOptions, 'cluster'> & BuildOptions): Promise<Validated>;
  record(part: Part, recording: Recording, context: PartContext): Promise<void>;
}

export class Recorder {
  private readonly firsts = new Map<string, Promise<Recording>>();
  private runCount = 0;

  constructor(
    private readonly build: RecordedBuild,
    private readonly place: BuildOptions & Pick<ValidateOptions, 'onTarget'>,
    private opened?: OpenedBuild | Promise<OpenedBuild>,
  ) {}

  /** Returns the first recording of a part, and makes it if there is none. */
  first(part: Part): Promise<Recording> {
    return getOrInsert(this.firsts, part.name, () => this.recordWhole(part));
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
}

/**
 * Does some work with `clusterCount` clusters for each part. The essential parts start first. The
 * long parts wait for them, so those at the end of the list fill that time.
 */
export async function forEachPart(
  parts: readonly Part[],
  { cores, clusterCount }: { readonly cores: number; readonly clusterCount: number },
  work: (part: Part) => Promise<void>,
): Promise<void> {
  const length = Math.min(CLUSTERS_MAX, CLUSTERS_PER_CORE * cores) / clusterCount;
  for (const part of parts.filter(({ isAlone }) => isAlone)) await work(part);
  const essential = parts.filter(({ isEssential, isAlone }) => isEssential && !isAlone);
  const queue = parts.filter(({ isEssential }) => !isEssential);
  let essentialCount = essential.length;
  const lane = async (_: unknown, i: number): Promise<void> => {
    try {
      if (essential[i]) await work(essential[i]).finally(() => essentialCount--);
      while (queue.length > 0) await work(essentialCount > 0 ? queue.pop()! : queue.shift()!);
    } finally {
      // After an error, no further part starts.
      queue.length = 0;
    }
  };
  await settleAll(Array.from({ length: Math.max(length, essentialCount) }, lane));
}
