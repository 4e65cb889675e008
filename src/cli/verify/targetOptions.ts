/** Common options of the commands that act on a store: target, credentials, permissions. */
import type { Command } from 'commander';

import { profileNames, type TargetChoice } from '../../../chaos';
import { UsageError } from '../../base/runtime/command/usageError';
import { withEtcdFlags, withMemberOptions, memberFlags } from './memberOptions';
import { parseEtcdFlags } from '../pastedFlags';
import { withAllowance, allowanceFlags } from './liveCluster';
import { parseTarget, withAccess, accessFlags } from './target';
import { chosenTarget, endpointsFlag } from './targetChoice';
import type { Flags, OptionsOf } from '../flags';

export const targetFlags = {
  '--target <target>': {
    help:
      'store to test: reference (built in), etcd (from PATH), etcd:PATH, etcd:OLD,NEW (an ' +
      'upgrade), image:REF or cluster:FILE',
    default: 'reference',
  },
  '--etcd-flags <flags>': {
    help:
      'extra flags for each etcd process, such as "--snapshot-count=10000"; ' +
      'names, files, URLs and TLS are dropped',
    parse: parseEtcdFlags,
  },
  '--tls': 'enable TLS, with generated certificates',
  ...endpointsFlag,
  ...memberFlags,
  ...accessFlags,
  ...allowanceFlags,
} satisfies Flags;

/** Only a command whose clients do not need to be root has `--auth`. */
export type TargetOptions = OptionsOf<typeof targetFlags> & { readonly auth?: true };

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

/** Builds the target from the options. For a live cluster, prints what the run will do to it. */
export function targetFromOptions(
  options: TargetOptions,
  print: (line: string) => void,
): TargetChoice {
  const [named] = withMemberOptions([parseTarget(options.target, options.runtime)], options, print);
  const target = withSecurity(named!, options);
  const withLogin = withAccess(withEtcdFlags(target, options.etcdFlags), options);
  return withAllowance(withLogin, options, print);
}

function withSecurity(target: TargetChoice, { tls, auth }: TargetOptions): TargetChoice {
  if (tls === undefined && auth === undefined) return target;
  const isProcess = 'runtime' in target && target.runtime === 'process';
  if (isProcess) return { ...target, ...(tls && { tls }), ...(auth && { auth }) };
  const option = tls === undefined ? '--auth' : '--tls';
  throw new UsageError(`${option} needs the reference or etcd target, run as processes`);
}

/** `--profile`: selects the kind of client that the store is tested for. */
export const profileFlag = {
  '--profile <name>': {
    help: 'test the whole API, or only what Kubernetes needs',
    choices: profileNames,
    default: 'etcd',
  },
} satisfies Flags;
