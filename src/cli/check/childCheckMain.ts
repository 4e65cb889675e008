/** The child process of `checkInChild`: checks one input, and sends the result to its parent. */

import { watchOutput } from '../../base/runtime/command/brokenPipe';
import { checkInput, processIo } from './checkInput';
import type { ChildMessage, ChildTask } from './childCheck';
import { resolveOptions } from './resolveOptions';

function send(message: ChildMessage): Promise<unknown> {
  return new Promise((resolve) => process.send!(message, resolve));
}

async function run({ paths, options, stderr }: ChildTask): Promise<void> {
  const io = processIo(options, { ...stderr, write: (text) => void send({ stderr: text }) });
  const beforePage: typeof io.beforePage = (verdict) => send({ verdict });
  const resolved = await resolveOptions(paths, options);
  await send({ result: await checkInput(paths, resolved, options, { ...io, beforePage }) });
  process.disconnect!();
}

watchOutput();
process.once('message', (task: ChildTask) => void run(task));
