/** `crucible validate`: sends each etcd API call and option once, and compares with etcd. */
import { writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { makeTarget, validate } from '../../../chaos';
import { validateWithBaseline, type ComparedTable } from '../../../chaos/baseline/validation';
import { apiPage, apiText, type ApiTable } from '../../../reports';
import { baselineFlags, baselineFromOptions } from '../baselineOptions';
import { exitCodes } from '../../runtime/command/exitCodes';
import { startTask } from '../../runtime/command/interrupt';
import { checkBinaries } from '../verify/binaryCheck';
import { settleTarget, targetFromOptions, targetFlags } from '../verify/targetOptions';
import { columnsOf } from '../../basics/wrap';
import { examples, paragraph } from '../help/layout';
import { htmlFlag, jsonFlag, newCommand, type OptionsOf } from '../flags';
import { allowHelp } from '../verify/storeInUse';
import { scratchDirectory } from '../scratchDirectory';
import { printJson, printWarning } from '../output';
import { withoutSecretsIn } from '../../runtime/secrets';

const flags = { ...targetFlags, ...baselineFlags, ...htmlFlag, ...jsonFlag };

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
      '64 bad usage. With --baseline: 0 no regression, 1 a regression, 2 not all was compared.',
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
  const baseline = baselineFromOptions(options);
  const target = targetFromOptions(options, task.print);
  await checkBinaries(target, baseline?.target, task);
  const onProgress = (text: string): void => progress.update(text);
  const table: ApiTable & Partial<ComparedTable> = baseline
    ? await validateWithBaseline({
        targets: { target, baseline: baseline.target },
        directory: directory.path,
        signal,
        onProgress,
      })
    : await validate({
        cluster: await makeTarget(target, directory.path, {}, signal),
        signal,
        onProgress: (done, total, call) => onProgress(`${done} of ${total}: ${call}`),
      });
  progress.clear();
  const api = withoutSecretsIn(table);
  if (options.json) printJson(api);
  else process.stdout.write(apiText(api, columnsOf(process.stdout)));
  if (api.doubt !== undefined) printWarning(`The comparison is incomplete: ${api.doubt}`);
  if (options.html !== undefined) writeFileSync(options.html, apiPage(api));
  if (signal.aborted) process.exitCode = exitCodes.interrupted;
  else if (hasFailed(api, baseline?.failsOnChange)) process.exitCode = exitCodes.violated;
  else if (api.doubt !== undefined) process.exitCode = exitCodes.undecided;
}

function hasFailed({ findings, baseline }: ApiTable, failsOnChange = false): boolean {
  if (baseline === undefined) return findings.some(({ answer }) => answer === 'other');
  const hasRegression = baseline.findings.some(({ outcome }) => outcome === 'regression');
  return hasRegression || (failsOnChange && baseline.responses.length > 0);
}
