/** A folder in which real command lines run in this process, on fake builds and virtual time. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { packageDirectory, type RunReport } from '../../../../../reports';
import { excuseOf, nightlyFindings } from '../../../../../reports/nights/findings';
import { nightsOf } from '../../../../../reports/nights/nights';
import type { Excuse } from '../../../../../reports/result/excuses';
import { storedRuns } from '../../../../../reports/result/storedRuns';
import { locker } from '../../../nightly/lock';
import { stepRunner } from '../../../nightly/night';
import { buildProgram } from '../../../program';
import { surroundings } from '../../../runPreset';
import { machine, type FakeBuild } from './fakeBuild';
import { onVirtualTime } from './virtualTime';

const HOUR_MS = 3_600_000;
const FIRST_DAY_MS = Date.UTC(2027, 0, 1);

/** Returns a command of a template in the manual, with these values in place of its shell words. */
export function templateLine(
  file: string,
  start: string,
  values: Readonly<Record<string, string>>,
): string {
  const text = readFileSync(join(packageDirectory(), 'docs/nightly', file), 'utf8');
  let [line] = RegExp(`${start}.*?(?= 2?>| "\\$@"| --webhook|\\n)`).exec(
    text.replaceAll(/ \\\n */g, ' '),
  )!;
  for (const [name, value] of Object.entries(values)) line = line.replaceAll(name, value);
  if (line.includes('$')) throw new Error(`${file} has a new variable: ${line}`);
  return line.replaceAll('"', '');
}

function parse(words: readonly string[]): Promise<unknown> {
  return buildProgram(words).parseAsync(words, { from: 'user' });
}

export class Workplace implements Disposable {
  private readonly directory = mkdtempSync(join(tmpdir(), 'crucible-job-'));
  private hour = 0;
  /** What the last command printed. */
  output = '';

  /** Each command takes an hour, so those before the next call belong to one night. */
  nextDay(): void {
    this.hour += 24;
  }

  /** The date of the last command. */
  get day(): string {
    return new Date(FIRST_DAY_MS + this.hour * HOUR_MS).toISOString().slice(0, 10);
  }

  write(file: string, text: string): void {
    mkdirSync(dirname(join(this.directory, file)), { recursive: true });
    writeFileSync(join(this.directory, file), text, { mode: 0o755 });
  }

  read(file: string): string {
    return readFileSync(join(this.directory, file), 'utf8');
  }

  result(folder = 'reports/runs'): RunReport {
    return JSON.parse(this.read(join(folder, 'latest/result.json'))) as RunReport;
  }

  /** Returns why the failures of the last night do not fail it. */
  excusesOfNight(): readonly Excuse['reason'][] {
    const nights = nightsOf(storedRuns(join(this.directory, 'nights')).runs);
    const findings = [...nightlyFindings(nights, 'new'), ...nightlyFindings(nights, 'broken')];
    const results = nights.nights.at(-1)!.runs.flatMap(({ properties }) => properties);
    return [
      ...findings.flatMap((finding) => excuseOf(finding, true) ?? []),
      ...results.flatMap(({ excuse }) => excuse?.reason ?? []),
    ];
  }

  /** Returns the exit code. The baseline's binary is in a folder named `base` or `.accepted`. */
  async crucible(line: string, target?: FakeBuild, baseline?: FakeBuild): Promise<number> {
    const real = { ...surroundings };
    const { runCommand } = stepRunner;
    const realLocker = { ...locker };
    const home = process.cwd();
    const streams = [process.stdout, process.stderr];
    const writers = streams.map((stream) => stream.write.bind(stream));
    if (target && baseline) [target.other, baseline.other] = [baseline, target];
    surroundings.machine = () => machine;
    surroundings.checkBinaries = () => Promise.resolve();
    surroundings.buildOf = (choice) => {
      const isBaseline =
        choice.kind === 'etcd' && /\b(?:base|accepted)\//.test(choice.binary ?? '');
      return Object.assign(isBaseline ? baseline! : target!, { choice });
    };
    stepRunner.runCommand = async ({ words }) => {
      await parse(words);
      return { code: Number(process.exitCode), killedBy: null, lines: [], stderr: '', seconds: 0 };
    };
    locker.lock = () => ({ [Symbol.dispose]: () => undefined });
    this.output = '';
    for (const stream of streams) stream.write = (text: string) => Boolean((this.output += text));
    process.chdir(this.directory);
    try {
      const startMs = FIRST_DAY_MS + ++this.hour * HOUR_MS;
      await onVirtualTime(startMs, () => parse(line.split(' ')));
      return Number(process.exitCode ?? 0);
    } finally {
      process.exitCode = 0;
      process.chdir(home);
      streams.forEach((stream, i) => (stream.write = writers[i]!));
      Object.assign(surroundings, real);
      stepRunner.runCommand = runCommand;
      Object.assign(locker, realLocker);
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
