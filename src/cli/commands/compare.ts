/** `crucible compare`: measures two stores under the same load, on temporary local clusters. */
import type { Command } from 'commander';
import {
  compareStores,
  loads,
  makeTarget,
  PAIRS_MIN,
  emptyReport,
  type MemberRuntime,
  type TargetChoice,
} from '../../../chaos';
import { startTask } from '../../base/runtime/command/interrupt';
import { invocationOf, recordOptions } from '../invocation';
import { runWithReport } from '../runWithReport';
import { positive, positiveInteger } from '../numbers';
import { finishRun, runFlags, planOf } from '../runOutput';
import { UsageError } from '../../base/runtime/command/usageError';
import { checkBinary } from '../verify/binaryCheck';
import { withMemberOptions, memberFlags } from '../verify/memberOptions';
import { parseTarget } from '../verify/target';
import { examples, nameList, paragraph, runExitCodes } from '../help/layout';
import type { RunReport } from '../../../reports';
import { type Flags, newCommand, type OptionsOf } from '../flags';

const helpSections = [
  nameList(
    'Loads:',
    loads.map(({ name, description }) => [name, description]),
  ),
  paragraph(
    'Each round starts a fresh cluster of each store, one after the other. The report shows the ' +
      'median ratio with its 95% confidence interval. The second store fails if the whole ' +
      'interval is above the tolerance, and passes if it is entirely below. Otherwise the result ' +
      'is inconclusive.',
  ),
  examples(
    ['Two binaries', 'crucible compare etcd:/opt/etcd-3.5/etcd etcd:/opt/etcd-3.6/etcd'],
    [
      'Two images, under a load like that of Kubernetes',
      'crucible compare image:registry/etcd:v3.5 image:registry/etcd:v3.6 --load kubernetes',
    ],
  ),
  runExitCodes,
];

const flags = {
  ...memberFlags,
  ...runFlags,
  '--load <name>': {
    help: 'load to run',
    choices: loads.map(({ name }) => name),
    default: 'memory',
  },
  '--rounds <n>': { help: `runs per store, at least ${PAIRS_MIN}`, parse: parseRounds, default: 8 },
  '--members <n>': {
    help: 'number of members in each cluster',
    parse: positiveInteger,
    default: 3,
  },
  '--tolerance <percent>': {
    help: 'extra resource use allowed in the second store',
    parse: parsePercent,
    default: 10,
  },
  '--share <n>': {
    help: 'scale the load by this factor, such as 0.25',
    parse: positive,
    default: 1,
  },
} satisfies Flags;

export function compareCommand(): Command {
  const groups = { 'Common options': '--load --rounds --members --tolerance --share --out --json' };
  return recordOptions(newCommand('compare', flags, helpSections, groups))
    .argument('<before>', 'reference, etcd (from PATH), etcd:PATH, image:REF or cluster:FILE')
    .argument('<after>', 'the store to compare with it, in the same form')
    .action(compare);
}

function parsePercent(text: string): number {
  return positive(text.replace(/%$/, ''));
}

function parseRounds(text: string): number {
  const count = positiveInteger(text);
  if (count >= PAIRS_MIN) return count;
  throw new UsageError(`--rounds must be at least ${PAIRS_MIN} for a verdict, got ${count}`);
}

async function compare(
  before: string,
  after: string,
  options: OptionsOf<typeof flags>,
  command: Command,
): Promise<void> {
  const { rounds, members: memberCount, tolerance, share } = options;
  const stores = [before, after].map((text) => storeOf(text, options.runtime));
  const load = loads.find(({ name }) => name === options.load)!;
  using task = startTask();
  const { signal, progress } = task;
  const choices = withMemberOptions(stores, options, task.print);
  for (const choice of choices) await checkBinary('compare', choice, task);
  const [first, second] = choices.map(
    (choice) => (place: string, settings: object) => makeTarget(choice, place, settings, signal),
  );
  const [title, how] = [`compare ${load.name}`, `${before}, ${after}`];
  const plan = { ...planOf(options, invocationOf(command), task), title, target: how };
  const run = await runWithReport(plan, async (directory, context) => {
    const { names, properties, differences, series } = await compareStores({
      stores: [first!, second!],
      load,
      rounds,
      memberCount,
      tolerance,
      share,
      seed: plan.seed,
      directory,
      signal,
      onProgress: (text) => progress.update(text),
    });
    const target = { name: names.join(' and '), how, memberCount };
    const notes = signal.aborted ? [...differences, 'interrupted'] : differences;
    return { ...emptyReport(context, how, how), properties, series, target, notes };
  });
  // Always print the table, because the measurements matter even if all checks passed.
  const report = options.json === true ? run.report : withoutRepeatedNotes(run.report);
  finishRun({ ...run, report }, { ...options, rows: true }, task);
}

/** Drops the measurements from the notes that the table already gives as a reason. */
function withoutRepeatedNotes(report: RunReport): RunReport {
  const reasons = report.properties.flatMap(({ verdict, reason }) =>
    verdict === 'ok' ? [] : (reason ?? []),
  );
  const notes = report.notes.filter((note) => !reasons.some((reason) => reason.startsWith(note)));
  return { ...report, notes };
}

function storeOf(text: string, runtime: MemberRuntime): TargetChoice {
  const target = parseTarget(text, runtime);
  if (target.kind === 'endpoints') {
    throw new UsageError(`${text} is a live cluster; compare must start both stores itself`);
  }
  if ('newer' in target && target.newer !== undefined) {
    throw new UsageError(`${text} names two versions: pass each as a separate argument`);
  }
  return target;
}
