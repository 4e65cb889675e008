/** Common options of the commands that act on a store: target, credentials, permissions. */
import { Option, type Command } from 'commander';

import { profileNames } from '../../../chaos';
import { UsageError } from '../../runtime/command/usageError';
import { etcdFlagsOption, withEtcdFlags } from './etcdFlagsOption';
import { addMemberOptions, withMemberOptions, type MemberOptions } from './memberOptions';
import { addAllowanceOptions, withAllowance, type AllowanceFlags } from './storeInUse';
import {
  addAccessOptions,
  parseTarget,
  withAccess,
  type AccessOptions,
  type MemberRuntime,
  type TargetOption,
} from './target';
import { chosenTarget, endpointsOption } from './targetChoice';

export interface TargetOptions extends AccessOptions, AllowanceFlags, MemberOptions {
  readonly target: string;
  readonly runtime: MemberRuntime;
  readonly tls?: true;
  readonly auth?: true;
  readonly etcdFlags?: readonly string[];
}

const TARGET_HELP =
  'store to test: reference (built in), etcd (from PATH), etcd:PATH, etcd:OLD,NEW (upgraded ' +
  'during the run), image:REF, cluster:FILE or endpoints:URL,URL (a live cluster)';

export function addTargetOptions(command: Command): Command {
  command
    .option('--target <target>', TARGET_HELP, 'reference')
    .addOption(endpointsOption())
    .addOption(runtimeOption())
    .addOption(etcdFlagsOption())
    .option('--tls', 'enable TLS, with generated certificates');
  return addAllowanceOptions(addAccessOptions(addMemberOptions(command)));
}

/** Adds the optional operand of `crucible verify etcd`. Extra operands get their own error. */
export function addTargetArgument(command: Command): Command {
  return command.argument('[target]', 'the same as --target').allowExcessArguments();
}

/** Stores the chosen target as the value of `--target`, which reports and later steps read. */
export function settleTarget(command: Command, operands: readonly string[]): void {
  const target = chosenTarget(command, operands);
  if (target !== undefined) command.setOptionValueWithSource('target', target, 'cli');
  else if (process.env['ETCDCTL_ENDPOINTS']) {
    // An exported variable must never send a test to a live cluster.
    process.stderr.write(
      'Testing the reference store. ETCDCTL_ENDPOINTS is ignored; use --endpoints.\n',
    );
  }
}

export function runtimeOption(): Option {
  return new Option('--runtime <kind>', 'how to run reference and etcd members')
    .choices(['process', 'container'])
    .default('process');
}

/** Adds `--auth`, for commands whose clients do not need to be root. */
export function addAuthOption(command: Command): Command {
  return command.option(
    '--auth',
    'enable authentication; workloads run as an etcd user other than root',
  );
}

/** Builds the target from the options. For a live cluster, prints what the run will do to it. */
export function targetFromOptions(
  options: TargetOptions,
  print: (line: string) => void,
): TargetOption {
  const [named] = withMemberOptions([parseTarget(options.target, options.runtime)], options, print);
  const target = withSecurity(named!, options);
  const withLogin = withAccess(withEtcdFlags(target, options.etcdFlags), options);
  return withAllowance(withLogin, options, print);
}

function withSecurity(target: TargetOption, { tls, auth }: TargetOptions): TargetOption {
  if (tls === undefined && auth === undefined) return target;
  const isProcess = 'runtime' in target && target.runtime === 'process';
  if (isProcess) return { ...target, ...(tls && { tls }), ...(auth && { auth }) };
  const option = tls === undefined ? '--auth' : '--tls';
  throw new UsageError(`${option} needs the reference or etcd target, run as processes`);
}

/** `--profile`: selects the kind of client that the store is tested for. */
export function profileOption(): Option {
  return new Option('--profile <name>', 'test the whole API, or only what Kubernetes needs')
    .choices(profileNames)
    .default('etcd');
}
