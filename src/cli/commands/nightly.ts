/** `crucible nightly`: one night of a scheduled job, from its drill to its message. */
import { existsSync } from 'node:fs';
import type { Command } from 'commander';

import { TargetError } from '../../../chaos';
import type { NightsDocuments } from '../../../reports/nights/writeNights';
import { exitCodeOf } from '../../base/runtime/command/exitCodes';
import { startTask } from '../../base/runtime/command/interrupt';
import { orUsageError, UsageError } from '../../base/runtime/command/usageError';
import { makeDirectories } from '../../base/runtime/makeDirectories';
import { newCommand } from '../flags';
import { examples, paragraph, runExitCodes } from '../help/layout';
import type { KnownFile } from '../knownOptions';
import { Night } from '../nightly/night';
import {
  knownFileOf,
  nightlyFlags,
  settingsOf,
  type NightlyOptions,
  type NightSettings,
} from '../nightly/options';
import { storeGaps, type Gap } from '../nightly/ownRuns';
import { NightsFolder } from '../nightly/state';
import { nightsSummary, writeNightsWith } from '../nightsReport';
import { notify } from '../notify';
import { printJson } from '../output';
import { chosenTarget } from '../verify/targetChoice';

const helpSections = [
  paragraph(
    'A night observes the live cluster, restores the newest backup, and tests a temporary ' +
      'cluster under faults. It fails for a problem of the first two, and for a new finding.',
  ),
  examples(
    [
      'A whole night',
      'crucible nightly etcd:/opt/etcd/etcd --name prod --backup /var/backups/etcd ' +
        '--observe 10.0.0.1:2379 --memory-limit 4GiB',
    ],
    ['Only the drill', 'crucible nightly --backup /var/backups/etcd --only drill'],
    ['The reference store, for at most an hour', 'crucible nightly reference --minutes 60'],
  ),
  runExitCodes,
];

const optionGroups = {
  'Common options':
    '--target --etcd-flags --backup --observe --memory-limit --name --webhook --state --only ' +
    '--minutes',
  'The drill': '--time-limit --max-age --min-keys --from --etcdutl',
  'The tests': '--search-minutes --profile',
  'Connecting to a live cluster': '--metrics',
};

export function nightlyCommand(): Command {
  return newCommand('nightly', nightlyFlags, helpSections, optionGroups)
    .argument('[target]', 'the same as --target')
    .action(run);
}

async function run(_: unknown, typed: NightlyOptions, command: Command): Promise<void> {
  const startedAt = new Date();
  const folder = new NightsFolder(typed.state, startedAt);
  const options: NightlyOptions = {
    seed: startedAt.toISOString().slice(0, 19),
    ...(existsSync(folder.path) && { name: folder.lastName()! }),
    ...typed,
    target: chosenTarget(command, command.args) ?? typed.target,
  };
  let known: KnownFile | undefined;
  let settings: NightSettings;
  try {
    known = knownFileOf(options);
    settings = settingsOf(options);
    folder.create();
    orUsageError(`--out ${options.out}`, () => makeDirectories(options.out));
  } catch (error) {
    if (error instanceof UsageError || error instanceof TargetError)
      await announceRefusal(error, folder, options, known);
    throw error;
  }
  using task = startTask('stopping; the night will be reported as inconclusive');
  const hasChosenLimit = command.getOptionValueSource('minutes') !== 'default';
  const night = new Night({ options, settings, folder, known: known?.path, hasChosenLimit, task });
  await night.run();
  task.progress.clear();
  const { paths, newVerdict: verdict, message } = await report(night.gaps, folder, options, known);
  if (verdict === 'ok' && settings.build && settings.parts.includes('tests'))
    folder.accept(settings.build);
  if (options.json) printJson({ verdict, message, paths });
  else process.stdout.write(nightsSummary(paths));
  if (verdict === 'unknown' && !task.signal.aborted)
    task.print('Remove the reasons above, or allow more time with --minutes, and run it again.');
  task.print(`page: ${paths['index.html']}`);
  process.exitCode = exitCodeOf(verdict, task.signal.aborted);
}

async function report(
  gaps: readonly Gap[],
  folder: NightsFolder,
  options: NightlyOptions,
  known: KnownFile | undefined,
): Promise<NightsDocuments> {
  storeGaps(gaps, folder.tonight, options);
  folder.prune();
  const settings = { known, isOnlyNew: true, isPartial: options.only !== undefined };
  // Only the page in the private folder links to the runs.
  const documents = writeNightsWith(folder.path, settings)!;
  await notify({ message: documents.message }, options);
  const { out } = options;
  return orUsageError(`--out ${out}`, () => writeNightsWith(folder.path, { ...settings, out })!);
}

/** Nobody reads the error of a scheduled job, and the last page would seem to be current. */
async function announceRefusal(
  { message: reason }: Error,
  folder: NightsFolder,
  options: NightlyOptions,
  known: KnownFile | undefined,
): Promise<void> {
  if (options.webhook === undefined && !existsSync(folder.path)) return;
  folder.create();
  await report([{ title: 'the night', reason }], folder, options, known);
}
