/** `crucible nightly`: one night of a scheduled job, from its drill to its message. */
import type { Command } from 'commander';

import { nightsPathsIn } from '../../../reports/nights/writeNights';
import { exitCodeOf } from '../../base/runtime/command/exitCodes';
import { newCommand } from '../flags';
import { examples, paragraph, runExitCodes } from '../help/layout';
import { NightJob } from '../nightly/job';
import { nightlyFlags, type NightlyOptions } from '../nightly/options';
import { startNightTask } from '../nightly/stopRequests';
import { wrappedSummary } from '../nightsReport';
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
  using task = startNightTask();
  const job = new NightJob({
    typed,
    targetOf: () => chosenTarget(command, command.args) ?? typed.target,
    hasChosenLimit: command.getOptionValueSource('minutes') !== 'default',
    task,
  });
  const { verdict, message, summary, isPublished } = await job.run();
  const paths = nightsPathsIn(typed.out);
  if (typed.json) printJson({ verdict, message, paths });
  else process.stdout.write(wrappedSummary(summary));
  if (verdict === 'unknown' && !task.signal.aborted)
    task.print('Remove the reasons above, or allow more time with --minutes, and run it again.');
  if (isPublished) task.print(`page: ${paths['index.html']}`);
  // A signal that came after the last step has cost the night nothing.
  process.exitCode = exitCodeOf(verdict, task.signal.aborted && verdict !== 'ok');
}
