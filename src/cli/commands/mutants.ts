/**
 * `crucible mutants`: mutation testing. Injects known bugs into the reference store, one at a time,
 * and expects the checks to detect each. It patches sources, so it works only in a checkout, and
 * its code is loaded by path instead of being packaged.
 */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Command } from 'commander';
import { packageDirectory } from '../../base/runtime/packageDirectory';
import { countFromZero, positiveInteger, threadCount } from '../numbers';
import { UsageError } from '../../base/runtime/command/usageError';
import type { MutantsFlags } from '../../base/runtime/command/mutantsFlags';
import { examples, paragraph } from '../help/layout';
import { duration } from '../units';
import { steerFlag, type Flags, newCommand, type OptionsOf } from '../flags';

const SEEDS_DEFAULT = 1000;
const MUTANTS_DIRECTORY = join(packageDirectory(), 'properties', 'mutants');

const helpSections = [
  paragraph(
    'A few mutants need several faults within milliseconds, which random seeds rarely produce. ' +
      'These first run against the plans in properties/simulator/regressions, and ' +
      'such kills are counted separately. Harmless changes ("benign") must pass all these plans. ' +
      'A bug that no check catches yet is a "known gap", and does not count as a survivor.',
  ),
  examples(
    ['Two mutants, with their counterexamples', 'crucible mutants --only E9,S4 --verbose'],
    [
      'Seven minutes; run it again to continue',
      'crucible mutants --minutes 7 --store scores.ndjson',
    ],
  ),
  paragraph(
    'Exit codes: 0 all mutants killed and no false alarm, 1 otherwise, 64 bad usage, ' +
      '130 interrupted.',
  ),
];

const flags = {
  '--dir <dir>': {
    help: 'directory of *.json mutants',
    default: join(MUTANTS_DIRECTORY, 'zoo'),
    defaultText: 'properties/mutants/zoo',
  },
  '--only <ids>': { help: 'comma-separated mutant ids', parse: (ids) => ids.split(',') },
  '--seeds <n>': {
    help: 'seeds per mutant; mutants that are expected to survive get a tenth as many',
    parse: positiveInteger,
    default: SEEDS_DEFAULT,
  },
  '--workers <n>': { help: 'number of threads', ...threadCount },
  '--shrink-runs <n>': {
    help: 'maximum runs to shrink each counterexample',
    parse: countFromZero,
    default: 0,
  },
  '--store <file>': 'save results as NDJSON, and skip mutants already in the file',
  '--minutes <time>': {
    help: 'stop starting mutants after this long; resume with --store',
    parse: duration('minutes'),
  },
  ...steerFlag,
  '--list': 'list the mutants without running them',
  '--verbose': 'show the counterexamples',
  '--json': 'print one JSON record per mutant, then a summary',
} satisfies Flags;

export function mutantsCommand(): Command {
  return newCommand('mutants', flags, helpSections).action(run);
}

async function run(options: OptionsOf<typeof flags>): Promise<void> {
  const path = join(MUTANTS_DIRECTORY, 'command.ts');
  if (!existsSync(path)) {
    throw new UsageError(
      'mutants are patches of the sources, which an installed package does not have: ' +
        'run this command in a clone of the repository',
    );
  }
  const load = createRequire(path);
  load('esbuild-register');
  const runner = load(path) as { runMutants(flags: MutantsFlags): Promise<number> };
  process.exitCode = await runner.runMutants(options);
}
