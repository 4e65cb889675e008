/** The settings of the members that a run starts: their number, environment and command line. */
import { InvalidArgumentError } from 'commander';
import { isStoreVariable, readClusterFile, type TargetChoice } from '../../../chaos';
import { listed } from '../../base/helpers/words';
import { UsageError } from '../../base/runtime/command/usageError';
import { noteInheritedCredentials, noteVariables } from '../../base/runtime/secrets';
import { runtimeFlag, type Flags, type OptionsOf } from '../flags';
import { entryOf } from '../secretOptions';

export const memberFlags = {
  ...runtimeFlag,
  '--env <name[=value]>': {
    help: 'set a variable for the members, which do not inherit ETCD_*; repeatable',
    parse: addVariable,
  },
  '--entrypoint <program>': {
    help: 'program that replaces the entry point and command of an image',
    parse: parseEntrypoint,
  },
} satisfies Flags;

export function parseMemberCount(text: string): number {
  if (/^[1-9]$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a number from 1 to 9.');
}

/** @throws UsageError if the target has a fixed size that differs from `--members`. */
export function checkMemberCount(target: TargetChoice, members: number | undefined): void {
  if (members === undefined) return;
  if (target.kind === 'endpoints')
    throw new UsageError('--members applies only to members that crucible starts');
  if (target.kind !== 'cluster') return;
  const document = readClusterFile(target.file);
  if ('urls' in document || document.members === members) return;
  throw new UsageError(`${target.file} says "members: ${document.members}"; change it there`);
}

function addVariable(text: string, earlier: readonly string[] = []): readonly string[] {
  if (!/^[A-Za-z_][\w.-]*(?:=|$)/.test(text)) {
    throw new InvalidArgumentError('Expected NAME=VALUE, or the NAME of a variable that is set.');
  }
  if (!text.includes('=') && process.env[text] === undefined) {
    throw new InvalidArgumentError(`${text} is not set. Export it, or write ${text}=VALUE.`);
  }
  return [...earlier, text];
}

function parseEntrypoint(text: string): readonly string[] {
  const words = text.split(/\s+/).filter(Boolean);
  if (words.length === 0) throw new InvalidArgumentError('Expected a program, such as "etcd".');
  return words;
}

/**
 * Applies `--env` and `--entrypoint` to the targets. Also prints the variables that members do not
 * inherit, so that a user who tuned etcd through them learns that they have no effect.
 * @throws UsageError for an option that fits none of the targets.
 */
export function withMemberOptions(
  targets: readonly TargetChoice[],
  { env = [], entrypoint }: OptionsOf<typeof memberFlags>,
  print: (line: string) => void,
): readonly TargetChoice[] {
  if (entrypoint && !targets.some(({ kind }) => kind === 'image')) {
    throw new UsageError('--entrypoint applies only to an image:REF target');
  }
  if (env.length > 0 && targets.some(({ kind }) => kind === 'endpoints')) {
    throw new UsageError('--env applies only to members that crucible starts');
  }
  const environment = Object.fromEntries(env.map(entryOf));
  noteVariables(environment);
  noteInheritedCredentials();
  const ignoredNames = Object.keys(process.env)
    .filter((name) => isStoreVariable(name) && !Object.hasOwn(environment, name))
    // Do not warn about variables for clients such as etcdctl, which never affect a member.
    .filter((name) => !/^(?:ETCDCTL_|ETCDUTL_|KUBECONFIG$|KUBERNETES_|NOTIFY_)/.test(name))
    .sort();
  if (ignoredNames.length > 0 && targets.some(startsForeignProcesses)) {
    print(`Members do not inherit ${listed(ignoredNames)}. Use --env NAME to pass a variable on.`);
  }
  return targets.map((target) => ({
    ...target,
    ...(env.length > 0 && { environment }),
    ...(entrypoint && target.kind === 'image' && { entrypoint }),
  }));
}

/** Whether inherited variables could matter: never for containers or the reference store. */
function startsForeignProcesses(target: TargetChoice): boolean {
  return target.kind === 'cluster' || (target.kind === 'etcd' && target.runtime === 'process');
}

export function withEtcdFlags(target: TargetChoice, flags: readonly string[] = []): TargetChoice {
  if (flags.length === 0) return target;
  if (target.kind === 'etcd' && target.runtime === 'process') return { ...target, flags };
  throw new UsageError('--etcd-flags applies only to etcd members that run as processes');
}
