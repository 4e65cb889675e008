/**
 * Compares the speed of two builds of the simulator on the same plans.
 *
 * Other tenants of a host can halve all rates within seconds. So each version has its own
 * long-lived process, and the two alternate every few seeds, which slows both down equally. The
 * older version generates the plans; the newer one can run them because the plan format is stable.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { median, rounded } from './measure';
import { loadBuild, loadNamed } from './simulatorLoads';

/** Number of seeds that one simulator build runs before the other build takes over. */
const SEEDS_PER_TURN = 1;
const ROUNDS = 5;

interface SeedRange {
  readonly from: number;
  readonly to: number;
}

interface TurnResult {
  readonly cpuSeconds: number;
  readonly simulatedSeconds: number;
  /** Hash of each simulated run; the same in both builds unless their behaviour differs. */
  readonly hashes: readonly string[];
}

/** Runs the seeds that the parent process sends, until the parent exits. */
export async function serveTurns(load: string, directory: string, older: string): Promise<void> {
  const { simulator, judgeHistory } = await loadBuild(directory);
  const { planOf, options } = loadNamed(load, { ...(await loadBuild(older)), judgeHistory });
  process.on('message', ({ from, to }: SeedRange) => {
    const hashes: string[] = [];
    let simulatedSeconds = 0;
    const startUsage = process.cpuUsage();
    for (let seed = from; seed < to; seed++) {
      const outcome = simulator.simulate(planOf(seed), options);
      simulatedSeconds += outcome.simulatedMs / 1000;
      hashes.push(outcome.hash);
    }
    const { user, system } = process.cpuUsage(startUsage);
    process.send!({
      cpuSeconds: (user + system) / 1e6,
      simulatedSeconds,
      hashes,
    } satisfies TurnResult);
  });
  process.send!('ready');
}

/** Compares the speed of a newer and an older simulator build, each in its own process. */
export class SpeedComparison {
  private nextSeed = 1;
  private seeds = 0;
  private identicalRunCount = 0;

  private constructor(
    private readonly load: string,
    private readonly versions: readonly ChildProcess[],
  ) {}

  /** Starts both processes. `script` must call `serveTurns` when it is given `--turns`. */
  static async begin(
    load: string,
    directories: readonly [newer: string, older: string],
    script: string,
  ): Promise<SpeedComparison> {
    const flags = await Promise.all(directories.map(heapFlagsIn));
    const versions = directories.map((directory, i) =>
      fork(script, ['--load', load, '--turns', directory, '--older', directories[1]], {
        execArgv: [...process.execArgv, ...flags[i]!],
      }),
    );
    await Promise.all(versions.map(nextReply));
    return new SpeedComparison(load, versions);
  }

  /** Warms up, then returns medians over the rounds. Both arguments are CPU seconds per version. */
  async measure(warmUpSeconds: number, seconds: number): Promise<object> {
    await this.round(warmUpSeconds);
    this.seeds = 0;
    this.identicalRunCount = 0;
    const rounds: (readonly number[])[] = [];
    while (rounds.length < ROUNDS) rounds.push(await this.round(seconds));
    const ratios = rounds.map(([newer, older]) => newer! / older!);
    return {
      load: this.load,
      timesAsFast: rounded(median(ratios)),
      rounds: ratios.map(rounded),
      simSecondsPerSecond: Math.round(median(rounds.map(([newer]) => newer!))),
      simSecondsPerSecondThere: Math.round(median(rounds.map(([, older]) => older!))),
      seeds: this.seeds,
      sameRuns: this.identicalRunCount,
    };
  }

  end(): void {
    for (const version of this.versions) version.kill();
  }

  /** Runs one round, and returns each version's simulated seconds per CPU second. */
  private async round(seconds: number): Promise<readonly number[]> {
    const cpuSeconds = this.versions.map(() => 0);
    const simulatedSeconds = this.versions.map(() => 0);
    while (Math.max(...cpuSeconds) < seconds) {
      const seeds: SeedRange = { from: this.nextSeed, to: this.nextSeed + SEEDS_PER_TURN };
      const turnResults: TurnResult[] = [];
      for (const version of this.versions) {
        version.send(seeds);
        turnResults.push(await nextReply(version));
      }
      turnResults.forEach((each, i) => {
        cpuSeconds[i]! += each.cpuSeconds;
        simulatedSeconds[i]! += each.simulatedSeconds;
      });
      const [newer, older] = turnResults;
      this.identicalRunCount += newer!.hashes.filter((hash, i) => hash === older!.hashes[i]).length;
      this.seeds += SEEDS_PER_TURN;
      this.nextSeed = seeds.to;
    }
    return simulatedSeconds.map((each, i) => each / cpuSeconds[i]!);
  }
}

function nextReply(version: ChildProcess): Promise<TurnResult> {
  return new Promise((resolve, reject) => {
    const onExit = (status: number | null): void => {
      reject(new Error(`a simulator process exited with code ${status}`));
    };
    version.once('exit', onExit);
    version.once('message', (reply) => {
      version.off('exit', onExit);
      resolve(reply as TurnResult);
    });
  });
}

/** Returns the V8 heap flags that the version in `directory` uses for its own sweeps. */
async function heapFlagsIn(directory: string): Promise<readonly string[]> {
  const path = join(directory, 'dist/src/base/runtime/heapRoom.js');
  const names = (await import(path)) as Readonly<Record<string, string | string[] | undefined>>;
  // Older builds export the heap flags as `HEAP_ROOM_FLAGS` or `HEAP_ROOM_FLAG`.
  return [names['heapRoomFlags'] ?? names['HEAP_ROOM_FLAGS'] ?? names['HEAP_ROOM_FLAG']!].flat();
}
