/** `crucible validate`: sends each etcd API call and option once, and compares with etcd. */
import { writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { makeTarget, validate } from '../../../chaos';
import { apiPage, apiText } from '../../../reports';
import { exitCodes } from '../../runtime/command/exitCodes';
import { startTask } from '../../runtime/command/interrupt';
import { settleTarget, targetFromOptions, targetFlags } from '../verify/targetOptions';
import { columnsOf } from '../../basics/wrap';
import { examples, paragraph } from '../help/layout';
import { htmlFlag, jsonFlag, newCommand, type OptionsOf } from '../flags';
import { allowHelp } from '../verify/storeInUse';
import { scratchDirectory } from '../scratchDirectory';
import { printJson } from '../output';

const flags = { ...targetFlags, ...htmlFlag, ...jsonFlag };

const helpSections = [
  examples(
    ['The etcd on PATH', 'crucible validate etcd'],
    [
      'kine (the etcd API on SQL), as a page',
      'crucible validate cluster:kine-sqlite --html api.html',
    ],
    [
      "A live cluster: only calls that stay within the run's own keys",
      'crucible validate --endpoints 127.0.0.1:2379',
    ],
  ),
  paragraph(
    'Exit codes: 0 every call matches etcd or is rejected, 1 a response differs or is missing, ' +
      '64 bad usage.',
  ),
];

export function validateCommand(): Command {
  const groups = { 'Common options': '--target --endpoints --html --json' };
  return newCommand('validate', flags, [allowHelp, ...helpSections], groups)
    .argument('[target]', 'the same as --target')
    .allowExcessArguments()
    .hook('preAction', (self) => settleTarget(self, self.args))
    .action(run);
}

async function run(_: unknown, options: OptionsOf<typeof flags>): Promise<void> {
  using task = startTask();
  using directory = scratchDirectory('validate');
  const { signal, progress } = task;
  const api = await validate({
    cluster: await makeTarget(targetFromOptions(options, task.print), directory.path, {}, signal),
    signal,
    onProgress: (done, total, call) => progress.update(`${done} of ${total}: ${call}`),
  });
  progress.clear();
  if (options.json) printJson(api);
  else process.stdout.write(apiText(api, columnsOf(process.stdout)));
  if (options.html !== undefined) writeFileSync(options.html, apiPage(api));
  if (signal.aborted) process.exitCode = exitCodes.interrupted;
  else if (api.findings.some(({ answer }) => answer === 'other'))
    process.exitCode = exitCodes.violated;
}
