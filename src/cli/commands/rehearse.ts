/** `crucible rehearse`: tests a recovery or an upgrade on local members with the user's data. */
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import {
  rehearse,
  rehearseData,
  TargetError,
  type RehearsalPlan,
  type RehearsalStep,
} from '../../../chaos';
import { commandLineOf } from '../../../reports';
import { writeAtomically } from '../../base/runtime/writeAtomically';
import { warnOnError } from '../notify';
import { exitCodes, exitCodeOf } from '../../base/runtime/command/exitCodes';
import { startTask } from '../../base/runtime/command/interrupt';
import { invocationOf, recordOptions } from '../invocation';
import { drillFlags, runDrill } from '../rehearse/drill';
import { rehearsalPage } from '../rehearse/rehearsalPage';
import { planFields, planText, stepText, verdictOf, verdictText } from '../rehearse/rehearsalText';
import { UsageError } from '../../base/runtime/command/usageError';
import { binariesOf } from '../rehearse/binaries';
import { columnsOf, fitLines } from '../../base/helpers/wrap';
import { examples, paragraph } from '../help/layout';
import { htmlFlag, type Flags, type OptionsOf, newCommand } from '../flags';
import { scratchDirectory } from '../scratchDirectory';

const helpSections = [
  paragraph(
    'A snapshot (from "etcdctl snapshot save") is restored into three members. Without --to, a ' +
      'recovery drill times a failover, a catch-up, a replacement, a defragmentation and a ' +
      'restart, and then compares all data.',
  ),
  paragraph(
    'With --to, the restored members are upgraded ' +
      'one at a time while a client writes, and one is rolled back on the way. Then all keys, ' +
      'leases and members are compared with the restored data. Each upgrade covers one minor ' +
      'version, so 3.4 to 3.6 takes two. No password is needed. A snapshot has no Raft log, v2 ' +
      'store or old members; you get a warning if those could make the real upgrade fail.',
  ),
  paragraph(
    'Data directories include all of that, and are never changed. Their copies run in an ' +
      'isolated network (Linux). A member without data starts empty.',
  ),
  examples(
    ['A recovery drill', 'crucible rehearse backup.db.gz --time-limit restore=5m'],
    [
      'An upgrade, from the etcd on PATH',
      'crucible rehearse backup.db --to etcd:/opt/etcd-3.5/etcd',
    ],
    [
      'Data directories, with a page for a change request',
      'crucible rehearse m1.etcd m2.etcd m3.etcd --to etcd:/opt/etcd-3.5/etcd --html upgrade.html',
    ],
    [
      'Two upgrades in a row',
      'crucible rehearse backup.db --from etcd:./etcd-3.4 --to etcd:./etcd-3.5,./etcd-3.6',
    ],
  ),
  paragraph(
    'Exit codes: 0 data preserved, 1 data lost or changed, or a member did not start, 2 the real ' +
      'upgrade can fail although the rehearsal did not, 64 bad usage or unusable data. A drill ' +
      'exits with 1 also for a damaged backup or an exceeded limit, and with 2 if inconclusive.',
  ),
];

const flags = {
  '--from <etcd>': { help: 'current version: etcd (from PATH) or etcd:PATH', default: 'etcd' },
  '--to <etcd>': 'upgrade to the next minor version: etcd:PATH, or etcd:PATH,PATH for several',
  '--etcdutl <path>':
    'tool to restore snapshots, not older than the current etcd ' +
    '(default: etcdutl next to etcd or on PATH; before 3.6 also etcdctl)',
  ...htmlFlag,
  ...drillFlags,
  '--json': 'print the result as JSON; with --to, a line for each step',
} satisfies Flags;

type RehearseOptions = OptionsOf<typeof flags>;

export function rehearseCommand(): Command {
  const groups = {
    'Common options': '--from --to --observe --etcd-flags --time-limit --memory-limit --html',
    Restoring: '--etcdutl',
    'In a folder of nights': '--max-age --min-keys',
  };
  return recordOptions(newCommand('rehearse', flags, helpSections, groups))
    .argument('<data...>', "a snapshot, a folder of backups, or the members' data directories")
    .action(run);
}

async function run(sources: string[], options: RehearseOptions, command: Command): Promise<void> {
  const snapshot = findSnapshot(sources, options);
  if (options.to === undefined) {
    if (sources.length > 1)
      throw new UsageError('a drill needs one backup; data directories need --to');
    return runDrill(sources[0]!, options, invocationOf(command));
  }
  assertNoDrillFlag(command);
  const binaries = [...binariesOf('--from', options.from), ...binariesOf('--to', options.to)];
  const { etcdutl, html, name, json = false } = options;
  const startedAt = new Date();
  using task = startTask('stopping the members');
  const { signal, progress } = task;
  const steps: RehearsalStep[] = [];
  let plan: RehearsalPlan | undefined;
  const print = (text: string): void => {
    progress.clear();
    process.stdout.write(json ? text : fitLines(text, columnsOf(process.stdout)));
  };
  const onPlan = (newPlan: RehearsalPlan): void => {
    plan = newPlan;
    if (!json) print(planText(newPlan, name));
  };
  const onStep = (step: RehearsalStep): void => {
    const line = steps.length === 0 ? { ...step, ...planFields(plan!, name) } : step;
    steps.push(step);
    print(json ? `${JSON.stringify(line)}\n` : stepText(step));
  };
  let stopped: string | undefined;
  try {
    using directory = scratchDirectory('rehearse');
    const onProgress = (text: string): void => progress.update(text);
    const common = { binaries, directory: directory.path, signal, onPlan, onStep, onProgress };
    if (snapshot === undefined) await rehearseData({ ...common, dataDirectories: sources });
    else await rehearse({ ...common, snapshot, ...(etcdutl === undefined ? {} : { etcdutl }) });
  } catch (error) {
    if (!signal.aborted && (!(error instanceof TargetError) || steps.length === 0)) throw error;
    stopped = (error as Error).message;
  }
  progress.clear();
  const outcome = { warnings: plan?.warnings ?? [], steps, stopped };
  const verdict = verdictOf(outcome);
  process.exitCode = exitCodeOf(verdict, signal.aborted);
  if (process.exitCode === exitCodes.interrupted) return;
  if (!json) print(verdictText(verdict, outcome));
  if (html === undefined) return;
  const context = { name, sources, startedAt, command: commandLineOf(invocationOf(command)) };
  const page = rehearsalPage(plan!, outcome, context);
  await warnOnError(`--html ${html}`, () => writeAtomically(html, page));
}

/** An upgrade would ignore such a flag, and so seem to have met a limit that it never checked. */
function assertNoDrillFlag(command: Command): void {
  const given = command.options.find(
    (option) =>
      option.flags in drillFlags &&
      !['--name', '--json'].includes(option.long!) &&
      command.getOptionValueSource(option.attributeName()) === 'cli',
  );
  if (given) throw new UsageError(`${given.long} applies only to a drill: remove it, or --to`);
}

/** Validates the arguments up front; returns the snapshot, or undefined for data directories. */
function findSnapshot(sources: readonly string[], { etcdutl, html, to }: RehearseOptions) {
  if (html !== undefined && !existsSync(dirname(html))) {
    throw new UsageError(`--html ${html}: there is no directory ${dirname(html)}`);
  }
  const file = sources.find((path) => !existsSync(path) || !statSync(path).isDirectory());
  if (file !== undefined && sources.length > 1) {
    throw new UsageError(`${file} is not a directory: pass one snapshot, or only directories`);
  }
  if (file === undefined && etcdutl !== undefined && to !== undefined) {
    throw new UsageError('--etcdutl applies only to snapshots, not to data directories');
  }
  return file;
}
