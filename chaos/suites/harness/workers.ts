/**
 * Runs situations and generated cases in worker processes. The clients of a dozen tests need more
 * than one core, and the checker of a workload would block their timers in its own process.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { findingKinds } from '../../../models';
import type { TargetReport } from '../../../reports';
import { without } from '../../plans/format/shapes';
import type { EarlierDefects } from '../../plans/triage/earlier';
import { usableCores } from '../../time/machine';
import { kinds } from '../../plans/format/kinds';
import type { Plan } from '../../plans/format/plan';
import { unrunCase, type CaseResult } from '../../plans/execute/caseResult';
import type { Executor, ExecutorOptions } from '../../plans/execute/executor';
import type { Counterexample } from '../../plans/triage/defects';
import type { RunCase } from '../../plans/triage/options';
import { alone } from '../../time/quiet';
import { scriptInputs } from '../../stage/script/variables';
import { noVerdict, OutOfTime, type RunTestOptions } from '../../stage';
import { withoutUsers, type TargetChoice } from '../../cluster/targets/makeTarget';
import { nodeArgs } from '../../cluster/targets/processes/reaper';
import type { runSituation, SituationRun } from './situationRun';
import type { Failure } from '../../plans/execute/failure';
import { mayGoPast, observe, type KnownSymptoms } from '../../plans/triage/replay';

/** What a worker can do, with the part of the options that can be sent to another process. */
export interface Tasks {
  readonly situation: Pick<
    RunTestOptions<EarlierDefects>,
    'seed' | 'profile' | 'memberCount' | 'earlier'
  > & {
    readonly name: string;
    readonly attempt: number;
    readonly directory: string;
  };
  readonly case: Pick<
    ExecutorOptions,
    'directory' | 'isKubernetes' | 'hasOwnKeys' | 'fixedFlags'
  > & {
    readonly plan: Plan;
    readonly knownSymptoms: KnownSymptoms;
  };
}

export interface Outcomes {
  readonly situation: SituationRun;
  /** A case that is stopped ends with an error, but may have had failures before. */
  readonly case: { readonly found: readonly Counterexample[]; readonly result: CaseResult | Error };
}

export type StartMessage = {
  [Type in keyof Tasks]: { readonly type: Type; readonly task: Tasks[Type] };
}[keyof Tasks] & { readonly id: number; readonly target: TargetChoice };

export type ToWorker =
  | StartMessage
  | { readonly type: 'abort'; readonly id: number; readonly isOutOfTime: boolean }
  | { readonly type: 'held' };

/** A worker asks that no other job starts while it confirms a timeout, and says when it is done. */
export interface HoldMessage {
  readonly type: 'hold' | 'release';
}

export type FromWorker = { readonly id: number } & (
  | { readonly type: 'notice' | 'lost'; readonly text: string }
  | { readonly type: 'progress'; readonly text: string; readonly doneShare?: number | undefined }
  | { readonly type: 'target'; readonly target: TargetReport }
  | {
      readonly type: 'end';
      readonly outcome: Outcomes[keyof Outcomes];
      readonly scriptInputs: typeof scriptInputs;
    }
);

type Listeners = Pick<RunTestOptions, 'signal' | 'onTarget' | 'onNotice' | 'onProgress'>;

interface Worker {
  readonly child: ChildProcess;
  readonly exited: Promise<unknown>;
  /** Receivers of the messages about each running task. */
  readonly receivers: Map<number, (message: FromWorker) => void>;
}

/** Each worker costs memory and warm-up time, and this many keep any disk busy. */
const WORKERS_MAX = 8;
/** With V8's default of 16 MiB, a worker spends a tenth of its time collecting garbage. */
const YOUNG_HEAP_FLAG = '--max-semi-space-size=48';

const allKinds = [...Object.values(findingKinds), ...Object.values(kinds)];

/** All parts of a run share these processes, and so do the two builds of a comparison. */
const workers = new Set<Worker>();
let userCount = 0;
let taskCount = 0;

export class Workers implements AsyncDisposable {
  constructor(public target: TargetChoice) {
    userCount += 1;
  }

  /** Runs a registered situation. If its worker exits, there is no verdict. */
  readonly runSituation: typeof runSituation = async ({ name }, attempt, options) => {
    const { seed, profile = 'etcd', memberCount, directory } = options;
    const earlier = without(options.earlier ?? { plans: [] }, 'onReplays');
    const task = { name, attempt, seed, profile, memberCount, directory, earlier };
    const run = await this.run('situation', task, options);
    if (typeof run !== 'string') return run;
    const nothing = { failures: [], crashes: [], seconds: 0 };
    return { judgement: noVerdict(run), ...nothing, failedToStart: false, isInterrupted: false };
  };

  /** Returns a function that runs each case as this executor would, on a new cluster. */
  caseRunnerOf(executor: Executor): RunCase {
    const {
      isKubernetes,
      hasOwnKeys = false,
      fixedFlags = [],
      directory,
      signal,
    } = executor.options;
    return async (plan, knownSymptoms, onFailure) => {
      signal.throwIfAborted();
      // This executor has the aged data, which a run builds only once.
      if (plan.cluster.aged) {
        const goesPast = (failure: Failure): boolean => mayGoPast(knownSymptoms, failure);
        return observe(executor, plan, { goesPast, onOther: onFailure });
      }
      const task = { plan, knownSymptoms, isKubernetes, hasOwnKeys, fixedFlags, directory };
      const outcome = await this.run('case', task, { signal });
      if (typeof outcome === 'string') return unrunCase(outcome);
      for (const { failure, ...found } of outcome.found) {
        // Kinds are compared by identity, which their copies lack.
        const kind =
          allKinds.find((one) => isDeepStrictEqual(one, { ...failure.kind })) ?? failure.kind;
        onFailure({ ...found, failure: { ...failure, kind } });
      }
      if ('message' in outcome.result) throw outcome.result;
      return outcome.result;
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (--userCount > 0) return;
    const all = [...workers];
    workers.clear();
    for (const { child } of all) if (child.connected) child.disconnect();
    await Promise.all(all.map(({ exited }) => exited));
  }

  /** Returns the outcome of a task in the least busy worker, or why there is none. */
  private run<Type extends keyof Tasks>(
    type: Type,
    task: Tasks[Type],
    { signal, ...listeners }: Listeners,
  ): Promise<Outcomes[Type] | string> {
    const { child, receivers } = leastBusy();
    const id = ++taskCount;
    const send = (message: ToWorker): void => void child.send(message, () => undefined);
    const abort = (): void =>
      send({ type: 'abort', id, isOutOfTime: signal?.reason instanceof OutOfTime });
    return new Promise<Outcomes[Type] | string>((resolve) => {
      receivers.set(id, (message) => {
        if (message.type === 'end') {
          // This process runs the scripts of the findings.
          for (const input of message.scriptInputs) scriptInputs.set(...input);
          resolve(message.outcome as Outcomes[Type]);
        } else if (message.type === 'lost') resolve(message.text);
        else if (message.type === 'target') listeners.onTarget?.(message.target);
        else if (message.type === 'progress')
          listeners.onProgress?.(message.text, message.doneShare);
        else listeners.onNotice?.(message.text);
      });
      send({ type, task, id, target: withoutUsers(this.target) } as StartMessage);
      if (signal?.aborted) abort();
      else signal?.addEventListener('abort', abort);
    }).finally(() => {
      receivers.delete(id);
      signal?.removeEventListener('abort', abort);
    });
  }
}

function leastBusy(): Worker {
  const [first] = [...workers].sort((a, b) => a.receivers.size - b.receivers.size);
  const isEnough =
    first?.receivers.size === 0 || workers.size >= Math.min(WORKERS_MAX, usableCores());
  return isEnough ? first! : startWorker();
}

function startWorker(): Worker {
  const argv = [YOUNG_HEAP_FLAG, ...nodeArgs(join(__dirname, '../workerMain'))];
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
    if ('id' in message) receivers.get(message.id)?.(message);
    else if (message.type === 'hold') void alone(hold);
    else release();
  });
  const exited = new Promise<string>((resolve) => {
    child.once('exit', (code, signal) => resolve(signal ?? `exit code ${code}`));
    child.once('error', ({ message }) => resolve(message));
  }).then((cause) => {
    workers.delete(worker);
    release();
    const text = `the process that ran this test exited (${cause})`;
    for (const [id, receive] of receivers) receive({ type: 'lost', id, text });
  });
  const worker = { child, exited, receivers };
  workers.add(worker);
  return worker;
}
