/** `--rate`, `--allow`, and the notice of what a command is about to do to a live cluster. */
import {
  Allowance,
  COMMON_PREFIX,
  intrusionNames,
  intrusions,
  type TargetChoice,
} from '../../../chaos';
import { positive } from '../numbers';
import { nameList, onRequest } from '../help/layout';
import { nameListParser } from '../usage/names';
import { UsageError } from '../../base/runtime/command/usageError';
import type { Flags, OptionsOf } from '../flags';

/** Default requests per second on a live cluster: a small fraction of what etcd can serve. */
const RATE_DEFAULT = 300;

export const allowanceFlags = {
  '--rate <n>': { help: `maximum requests per second (default: ${RATE_DEFAULT})`, parse: positive },
  '--allow <names>': {
    help: `permit operations that affect other clients: ${intrusionNames.join(', ')}`,
    parse: nameListParser('operation', intrusionNames),
  },
  '--own': 'the cluster is dedicated to this run: permit everything, at any rate',
} satisfies Flags;

export const allowHelp = onRequest(
  nameList(
    `On a live cluster, a run touches only keys under ${COMMON_PREFIX} and its own leases and ` +
      'watches, and removes them at the end. --allow permits more:',
    intrusionNames.map((name) => [name, intrusions[name]]),
  ),
);

/** Adds the permitted operations to the target, and prints them before the run starts. */
export function withAllowance(
  target: TargetChoice,
  { rate, allow, own }: OptionsOf<typeof allowanceFlags>,
  print: (line: string) => void,
): TargetChoice {
  if (target.kind !== 'endpoints') {
    if (rate === undefined && allow === undefined && own === undefined) return target;
    throw new UsageError('--rate, --allow and --own apply only to a live cluster (--endpoints)');
  }
  if (own === true) {
    if (rate === undefined && allow === undefined)
      return { ...target, isOwn: true, onLeftover: print };
    throw new UsageError('--rate and --allow cannot be used with --own');
  }
  const perSecond = rate ?? RATE_DEFAULT;
  const disabled = intrusionNames.filter((name) => allow?.includes(name) !== true);
  print(`${target.urls.join(', ')}: a live cluster; other keys, leases and watches are left alone`);
  const rateText = `at most ${perSecond} requests per second (--rate)`;
  print(`  keys under ${COMMON_PREFIX}run-ID/, removed at the end; ${rateText}`);
  for (const name of allow ?? []) print(`  allowed: ${name} ${intrusions[name]}`);
  const disabledText = disabled.length === 0 ? '' : `${disabled.join(', ')} (--allow)`;
  if (target.control === undefined) {
    print(`  disabled: ${disabledText}${disabledText === '' ? '' : '; '}faults on members`);
  } else {
    print(
      target.control.sidecars === undefined
        ? '  members are stopped and started by the commands of the cluster file'
        : '  members are killed, paused, partitioned and slowed down, and their pods deleted',
    );
    if (disabledText !== '') print(`  disabled: ${disabledText}`);
  }
  const allowance = new Allowance({
    rate: perSecond,
    intrusions: allow ?? [],
    say: (line) => print(`  ${line}`),
  });
  return { ...target, allowance };
}
