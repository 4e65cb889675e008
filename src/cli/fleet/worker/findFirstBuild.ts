/** Finds the first build with a failure, by bisecting with the failure's saved simulator plan. */
import { join } from 'node:path';
import { bisect, type BuildResult } from '../bisection';
import type { Job } from '../job';
import { type FoundFailure, parseLine } from '../record';
import { exitCodes } from '../../../base/runtime/command/exitCodes';
import type { Builds } from './builds';
import { runCommand, type CommandResult } from './runCommand';

export interface BisectContext {
  /** The results folder, which holds the failure's replay file. */
  readonly root: string;
  /** Working directory of the commands. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

const REPLAY_SECONDS_MAX = 120;

/** The output of `crucible replay --json`. */
interface ReplayOutput {
  readonly violation?: { readonly invariant: string };
}

/** Parses the text output of builds that predate `replay --json`; their format is frozen. */
function resultFromText({ code, lines }: CommandResult, { promise }: FoundFailure): BuildResult {
  if (code === exitCodes.ok) return 'good';
  return lines.some((line) => line.startsWith(`FAIL  ${promise} `)) ? 'bad' : 'unknown';
}

/** Returns the failure with the first build that has it; undefined if it does not reproduce. */
export async function findFirstBuild(
  job: Job,
  builds: Builds,
  { root, directory, signal }: BisectContext,
): Promise<FoundFailure | undefined> {
  const failure = job.failure!;
  const words = ['replay', join(root, failure.run!, 'replay.json')];
  const failedIndex = builds.all.indexOf(job.build);
  // Builds after the failing one cannot show where the failure began.
  const candidates = failedIndex === -1 ? [...builds.all] : builds.all.slice(0, failedIndex + 1);
  const byBuild = new Map<string, BuildResult>();
  const replayOn = async (build: string): Promise<BuildResult> => {
    const program = builds.programIn(build);
    const options = { program, words, directory, secondsMax: REPLAY_SECONDS_MAX, signal };
    const { code, lines } = await runCommand({ ...options, words: [...words, '--json'] });
    if (code === exitCodes.usage) return resultFromText(await runCommand(options), failure);
    if (code === exitCodes.ok) return 'good';
    // The result is unknown if the build fails another invariant or cannot read the replay file.
    const results = lines.map((line) => parseLine<ReplayOutput>(line));
    return results.some((result) => result?.violation?.invariant === failure.promise)
      ? 'bad'
      : 'unknown';
  };
  const newest = candidates.at(-1)!;
  byBuild.set(newest, await replayOn(newest));
  if (byBuild.get(newest) !== 'bad') return undefined;
  for (;;) {
    const next = bisect(candidates, byBuild);
    if (signal.aborted) return undefined;
    if ('first' in next) return { ...failure, since: next.isExact ? next.first : `${next.first}?` };
    byBuild.set(next.tryNext, await replayOn(next.tryNext));
  }
}
