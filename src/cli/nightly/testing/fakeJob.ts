/** Runs `crucible nightly` in this process and a temporary folder, with stand-ins for its steps. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { emptyReport } from '../../../../chaos';
import { findingKinds, findingOf } from '../../../../models';
import {
  createRunDirectory,
  failed,
  inconclusive,
  passed,
  writeAmongRuns,
  type RunReport,
} from '../../../../reports';
import { exitCodeOf } from '../../../base/runtime/command/exitCodes';
import type { StoreAdvice } from '../../../etcd/advice';
import type { CommandOptions, CommandResult } from '../../fleet/worker/runCommand';
import { buildProgram } from '../../program';
import { stepRunner } from '../night';

const check = { id: 'cases', title: 'cases', evidence: {} };
const results = {
  ok: passed(check, {}),
  fail: failed(check, {}, findingOf(findingKinds.lost, { observed: 'gone' })),
  unknown: inconclusive(check, {}, 'busy'),
};

export type StepVerdict = keyof typeof results;

/** Does what a step does, and returns how its process ends. The default is exit code 0. */
export type FakeStep = (step: CommandOptions) => Partial<CommandResult>;

const HOUR_MS = 3_600_000;

function flagOf({ words }: CommandOptions, flag: string): string | undefined {
  return words.find((word) => word.startsWith(`${flag}=`))?.slice(flag.length + 1);
}

function adviceWith(verdict: StepVerdict): StoreAdvice {
  const alarm = { rule: 'alarm', level: 'limit', what: 'NOSPACE', remedies: [] } as const;
  return {
    members: [],
    missing: [],
    advice: verdict === 'fail' ? [alarm] : [],
    writes: undefined,
    memoryLimitBytes: 2 ** 30,
    keysSeen: 1,
    keys: 1,
    notSeen: verdict === 'unknown' ? 'permission denied' : undefined,
  };
}

/** Returns a step that ends with this verdict: `advise` prints it, and the others store a run. */
export function stepThatIs(verdict: StepVerdict): FakeStep {
  return (step) => {
    const [name = '', firstOperand = ''] = step.words.filter((word) => !word.startsWith('-'));
    const code = exitCodeOf(verdict);
    if (name === 'advise')
      return { code: Number(verdict === 'fail'), lines: [JSON.stringify(adviceWith(verdict))] };
    const target = name === 'rehearse' ? 'backup' : 'store';
    const report = emptyReport({ title: `${name} ${firstOperand}`, command: '' }, target, '');
    const clusterName = flagOf(step, '--name');
    const run: RunReport = {
      ...report,
      target: { ...report.target, ...(clusterName && { clusterName }) },
      invocation: { name, operands: [], options: [] },
      seed: flagOf(step, '--seed')!,
      startedAt: new Date().toISOString(),
      properties: [results[verdict]],
    };
    writeAmongRuns(run, createRunDirectory(flagOf(step, '--out')!, new Date()));
    return { code };
  };
}

export class FakeJob implements Disposable {
  readonly root: string = mkdtempSync(join(tmpdir(), 'crucible-nightly-'));
  /** The steps and the output of the last night. */
  steps: CommandOptions[] = [];
  output = '';

  constructor() {
    const doNotFake = [
      ...(['hrtime', 'nextTick', 'performance', 'queueMicrotask', 'setImmediate'] as const),
      ...([
        'clearImmediate',
        'setInterval',
        'clearInterval',
        'setTimeout',
        'clearTimeout',
      ] as const),
    ];
    jest.useFakeTimers({ now: Date.UTC(2027, 5, 1, 2), doNotFake });
    for (const stream of [process.stdout, process.stderr])
      jest.spyOn(stream, 'write').mockImplementation((text) => !!(this.output += String(text)));
  }

  shiftClock(hours: number): void {
    jest.setSystemTime(Date.now() + hours * HOUR_MS);
  }

  has(name: string): boolean {
    return existsSync(join(this.root, name));
  }

  read(name: string): string {
    return readFileSync(join(this.root, name), 'utf8');
  }

  write(name: string, text = ''): void {
    mkdirSync(dirname(join(this.root, name)), { recursive: true });
    writeFileSync(join(this.root, name), text, { mode: 0o755 });
  }

  /** Returns the exit code. Each step takes a second on the clock. */
  async night(line: string, fake: FakeStep = stepThatIs('ok')): Promise<unknown> {
    [this.steps, this.output] = [[], ''];
    jest.spyOn(stepRunner, 'runCommand').mockImplementation((step) => {
      this.steps.push(step);
      const result = { code: 0, killedBy: null, lines: [], stderr: '', seconds: 1, ...fake(step) };
      jest.setSystemTime(Date.now() + 1_000);
      return Promise.resolve(result);
    });
    const folders = [`--state=${this.root}/nights`, `--out=${this.root}/public`];
    const words = ['nightly', ...folders, ...line.split(' ')];
    await buildProgram(words).parseAsync(words, { from: 'user' });
    return process.exitCode;
  }

  [Symbol.dispose](): void {
    jest.restoreAllMocks();
    jest.useRealTimers();
    process.exitCode = 0;
    rmSync(this.root, { recursive: true });
  }
}
