/** The entry point of a process that runs situations for `situationWorkers.ts`. */
import { situations } from '../suite';
import { inlineLess } from '../../src/runtime/inlining';
import { holdOthersWith } from '../quiet';
import { scriptInputs } from '../reproduce/variables';
import { OutOfTime } from '../stage';
import { makeTarget } from '../targets/makeTarget';
import { runSituation } from './situationRun';
import type { FromWorker, HoldMessage, StartMessage, ToWorker } from './situationWorkers';

const controllers = new Map<string, AbortController>();

function send(message: FromWorker | HoldMessage): void {
  // A failed send means that the parent has exited, which the `disconnect` handler deals with.
  process.send!(message, () => undefined);
}

async function start({ name, attempt, target, settings }: StartMessage): Promise<void> {
  const controller = new AbortController();
  const { signal } = controller;
  controllers.set(name, controller);
  const situation = situations.find((candidate) => candidate.name === name)!;
  const run = await runSituation(situation, attempt, {
    ...settings,
    signal,
    makeCluster: (directory, options) => makeTarget(target, directory, options, signal),
    onNotice: (text) => send({ type: 'notice', name, text }),
    onProgress: (text) => send({ type: 'progress', name, text }),
    onTarget: (report) => send({ type: 'target', name, target: report }),
  });
  controllers.delete(name);
  send({ type: 'end', name, run, scriptInputs });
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
  if (message.type === 'start') void start(message);
  else if (message.type === 'held') onHeld();
  else {
    const reason = message.isOutOfTime ? new OutOfTime() : new Error('the test was stopped');
    controllers.get(message.name)?.abort(reason);
  }
});
// The exit handlers of the process registry remove any members and mounts that are left.
process.on('disconnect', () => process.exit());
