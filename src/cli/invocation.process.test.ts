/** Every option survives a round trip from the parser through a shell and back. */
import { execFileSync } from 'node:child_process';
import type { Command, Option } from 'commander';

import { intrusionNames } from '../../chaos';
import { commandLineOf } from '../../reports';
import { chaosCommand } from './commands/chaos';
import { compareCommand } from './commands/compare';
import { rehearseCommand } from './commands/rehearse';
import { verifyCommand } from './commands/verify';
import { invocationOf, unrecordedFlags } from './invocation';

const AWKWARD = `it's "a b" $HOME;*`;

/** Sample values for options that accept neither an arbitrary string nor a number. */
const samples: Readonly<Record<string, string>> = {
  '--target': `etcd:${AWKWARD}`,
  '--workload': 'register,txn',
  '--situation': 'stored-leases',
  '--only': 'requests,workloads',
  '--allow': intrusionNames.join(','),
  '--etcd-flags': '--snapshot-count=10 --debug',
  '--env': 'PATH',
  '--memory-limit': '1GiB',
  '--members': '5',
  '--observe': 'a:2379,b:2379',
  '--user': 'root:PASSWORD',
};

function sampleFor(option: Option): string {
  const sample = samples[option.long!] ?? option.argChoices?.at(-1);
  return (
    sample ?? (option.parseArg === undefined || option.long === '--entrypoint' ? AWKWARD : '17')
  );
}

function parseCommand(make: () => Command, words: readonly string[]): Command {
  return make()
    .exitOverride()
    .action(() => undefined)
    .parse(words, { from: 'user' });
}

function wordsOf(line: string): readonly string[] {
  return execFileSync('sh', ['-c', `printf '%s\\0' ${line}`], { encoding: 'utf8' })
    .split('\0')
    .slice(2, -1);
}

describe.each([
  ['verify', verifyCommand, []],
  ['chaos', chaosCommand, ['kill', 'lag']],
  ['compare', compareCommand, ['etcd:/old etcd', '-new']],
  ['rehearse', rehearseCommand, [AWKWARD]],
])('the reproduce command of crucible %s', (_, make, operands) => {
  // `--quick` cannot be combined with the flags that select tests.
  const leftOut = [...unrecordedFlags, '--quick', '--step', '--short'];
  const options = make().options.filter(({ long }) => !leftOut.includes(long!));

  it('parses back to the same options and operands', () => {
    const words = options.flatMap((option) =>
      option.isBoolean() ? [option.long!] : [option.long!, sampleFor(option)],
    );
    const original = parseCommand(make, [...words, '--', ...operands]);
    const reparsed = parseCommand(make, wordsOf(commandLineOf(invocationOf(original))));
    expect(reparsed.opts()).toEqual(original.opts());
    expect(reparsed.args).toEqual(operands);
    const sources = options.map((option) => reparsed.getOptionValueSource(option.attributeName()));
    expect(new Set(sources)).toEqual(new Set(['cli']));
  });

  it('records no option whose name suggests a secret', () => {
    expect(
      options.filter(
        ({ flags }) => /<.*>/.test(flags) && /--\S*(?:password|secret|token|hook)/.test(flags),
      ),
    ).toEqual([]);
  });
});

it('the reproduce command omits secrets and output options, but keeps repeated ones', () => {
  const secrets = '--user root:hunter2 --password hunter2 --webhook https://localhost/hunter2';
  const words = `--env A=1 ${secrets} --on-finish hunter2 --json --out x --env B=2 --seeds 3`;
  expect(commandLineOf(invocationOf(parseCommand(verifyCommand, words.split(' '))))).toBe(
    'crucible verify --target reference --env A --user root:PASSWORD --env B --seeds 3',
  );
});
