/**
 * Runs situations in worker processes. The clients of a dozen tests need more than one core, and
 * the checker of a workload would block their timers if they shared its process.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';

import type { TargetReport } from '../../reports';
import { usableCores } from '../machine';
import { alone } from '../quiet';
import { scriptInputs } from '../reproduce/variables';
import { noVerdict, OutOfTime, type RunTestOptions } from '../stage';
import type { TargetChoice } from '../targets/makeTarget';
import { nodeArgs } from '../targets/reaper';
import type { runSituation, SituationRun } from './situationRun';

/** The part of a test's options that can be sent to another process. */
type Settings = Pick<RunTestOptions, 'seed' | 'profile' | 'memberCount' | 'earlier'> & {
  directory: string;
};

export interface StartMessage {
  readonly type: 'start';
  readonly name: string;
  readonly attempt: number;
  readonly target: TargetChoice;
  readonly settings: Settings;
}

/** A situation never runs twice at once, so its name identifies the run in each message. */
export type ToWorker =
  | StartMessage
  | { readonly type: 'abort'; readonly name: string; readonly isOutOfTime: boolean }
  | { readonly type: 'held' };

/** A worker asks that no other job starts while it confirms a timeout, and says when it is done. */
export interface HoldMessage {
  readonly type: 'hold' | 'release';
}

export type FromWorker = { readonly name: string } & (
  | { readonly type: 'notice' | 'progress'; readonly text: string }
  | { readonly type: 'target'; readonly target: TargetReport }
  | {
      readonly type: 'end';
      readonly run: SituationRun;
      readonly scriptInputs?: typeof scriptInputs;
    }
);

interface Worker {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;
  /** Receivers of the messages about each running situation. */
  readonly receivers: Map<string, (message: FromWorker) => void>;
}

/** Each worker costs memory and warm-up time, and this many keep any disk busy. */
const WORKERS_MAX = 8;
/** With V8's default of 16 MiB, a worker spends a tenth of its time collecting garbage. */
const YOUNG_HEAP_FLAG = '--max-semi-space-size=48';

export class SituationWorkers implements AsyncDisposable {
  private readonly workers = new Set<Worker>();
  private readonly countMax = Math.min(WORKERS_MAX, usableCores());

  constructor(private readonly target: TargetChoice) {}

  /** Runs a registered situation in the least busy worker. If that exits, there is no verdict. */
  readonly run: typeof runSituation = ({ name }, attempt, options) => {
    const { seed, profile = 'etcd', memberCount, directory, signal } = options;
    const { child, receivers } = this.leastBusy();
    const send = (message: ToWorker): void => void child.send(message, () => undefined);
    const abort = (): void =>
      send({ type: 'abort', name, isOutOfTime: signal?.reason instanceof OutOfTime });
    return new Promise((resolve) => {
      receivers.set(name, (message) => {
        if (message.type === 'target') options.onTarget?.(message.target);
        else if (message.type !== 'end')
          options[message.type === 'notice' ? 'onNotice' : 'onProgress']?.(message.text);
        else {
          receivers.delete(name);
          signal?.removeEventListener('abort', abort);
          // This process runs the scripts of the findings.
          for (const input of message.scriptInputs ?? []) scriptInputs.set(...input);
          resolve(message.run);
        }
      });
      const { plans = [], accepted } = options.earlier ?? {};
      const settings = { seed, profile, memberCount, directory, earlier: { plans, accepted } };
      send({ type: 'start', name, attempt, target: this.target, settings });
      signal?.addEventListener('abort', abort);
    });
  };

  async [Symbol.asyncDispose](): Promise<void> {
    const workers = [...this.workers];
    for (const { child } of workers) if (child.connected) child.disconnect();
    await Promise.all(workers.map(({ exited }) => exited));
  }

  private leastBusy(): Worker {
    const [first] = [...this.workers].sort((a, b) => a.receivers.size - b.receivers.size);
    const isEnough = first?.receivers.size === 0 || this.workers.size >= this.countMax;
    return isEnough ? first! : this.startWorker();
  }

  private startWorker(): Worker {
    const argv = [YOUNG_HEAP_FLAG, ...nodeArgs(join(__dirname, 'situationWorkerMain'))];
    const child = spawn(process.execPath, argv, {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      serialization: 'advanced',
      // Ctrl-C must reach only this process, which then stops the tests in an orderly way.
      detached: true,
    });
    const receivers: Worker['receivers'] = new Map();
    let release = (): void => undefined;
    const hold = (): Promise<void> =>
      new Promise((resolve) => {
        release = resolve;
        child.send({ type: 'held' } satisfies ToWorker, (error) => error && resolve());
      });
    child.on('message', (message: FromWorker | HoldMessage) => {
      if ('name' in message) receivers.get(message.name)?.(message);
      else if (message.type === 'hold') void alone(hold);
      else release();
    });
    const exited = new Promise<string>((resolve) => {
      child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`));
      child.once('error', ({ message }) => resolve(message));
    }).then((cause) => {
      this.workers.delete(worker);
      release();
      for (const [name, receive] of receivers) receive({ type: 'end', name, run: lostRun(cause) });
    });
    const worker = { child, exited, receivers };
    this.workers.add(worker);
    return worker;
  }
}

function lostRun(cause: string): SituationRun {
  const judgement = noVerdict(`the process that ran this test exited (${cause})`);
  const nothing = { failures: [], crashes: [], seconds: 0 };
  return { judgement, ...nothing, failedToStart: false, isInterrupted: false };
}
