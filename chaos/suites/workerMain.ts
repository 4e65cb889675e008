/**
 * The entry point of a process that runs the tasks of `harness/workers.ts`. It finds each test by
 * its name, so it lies above all suites.
 */
import { setMaxListeners } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { inlineLess } from '../../src/base/runtime/inlining';
import { makeTarget } from '../cluster/targets/makeTarget';
import { Executor, type ExecutorOptions } from '../plans/execute/executor';
import type { Counterexample } from '../plans/triage/defects';
import { mayGoPast, observe } from '../plans/triage/replay';
import { OutOfTime } from '../stage';
import { scriptInputs } from '../stage/script/variables';
import { holdOthersWith } from '../time/quiet';
import { situations } from './fixed';
import { runSituation } from './harness/situationRun';
import type {
  FromWorker,
  HoldMessage,
  Outcomes,
  StartMessage,
  Tasks,
  ToWorker,
} from './harness/workers';

const controllers = new Map<number, AbortController>();

function send(message: FromWorker | HoldMessage): void {
  // A failed send means that the parent has exited, which the `disconnect` handler deals with.
  process.send!(message, () => undefined);
}

type WorkerResources = Pick<ExecutorOptions, 'signal' | 'makeCluster'>;

function situation(
  id: number,
  task: Tasks['situation'],
  resources: WorkerResources,
): Promise<Outcomes['situation']> {
  const test = situations.find(({ name }) => name === task.name)!;
  return runSituation(test, task.attempt, {
    ...task,
    ...resources,
    onNotice: (text) => send({ type: 'notice', id, text }),
    onProgress: (text, doneShare) => send({ type: 'progress', id, text, doneShare }),
    onTarget: (target) => send({ type: 'target', id, target }),
  });
}

async function generatedCase(
  id: number,
  task: Tasks['case'],
  resources: WorkerResources,
): Promise<Outcomes['case']> {
  const directory = join(task.directory, `task-${id}`);
  const found: Counterexample[] = [];
  const result = await observe(new Executor({ ...task, ...resources, directory }), task.plan, {
    goesPast: (failure) => mayGoPast(task.knownSymptoms, failure),
    onOther: (one) => found.push(one),
  }).catch((error: Error) => error);
  await rm(directory, { recursive: true, force: true });
  return { found, result };
}

async function start({ type, task, id, target }: StartMessage): Promise<void> {
  const controller = new AbortController();
  const { signal } = controller;
  // Every waiting request adds listeners to this signal.
  setMaxListeners(0, signal);
  controllers.set(id, controller);
  const resources: WorkerResources = {
    signal,
    makeCluster: (directory, options) => makeTarget(target, directory, options, signal),
  };
  const outcome = await (type === 'case'
    ? generatedCase(id, task, resources)
    : situation(id, task, resources));
  controllers.delete(id);
  send({ type: 'end', id, outcome, scriptInputs });
  scriptInputs.clear();
}

let onHeld = (): void => undefined;

inlineLess();
holdOthersWith(async (work) => {
  await new Promise<void>((resolve) => {
    onHeld = resolve;
    send({ type: 'hold' });
  });
  return work().finally(() => send({ type: 'release' }));
});
process.on('message', (message: ToWorker) => {
  if ('task' in message) void start(message);
  else if (message.type === 'held') onHeld();
  else {
    const reason = message.isOutOfTime ? new OutOfTime() : new Error('the test was stopped');
    controllers.get(message.id)?.abort(reason);
  }
});
// The exit handlers of the process registry remove any members and mounts that are left.
process.on('disconnect', () => process.exit());
