/** Parses `--target` and `--runtime`. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import {
  ClusterFileError,
  clusterFileNamed,
  readClusterFile,
  versionsOf,
  type MemberRuntime,
  type TargetChoice,
} from '../../../chaos';
import { readClientTls } from '../../../chaos/cluster/targets/clusterFile/clientTls';
import { requireMemberProcesses } from '../platform';
import { UsageError, orUsageError } from '../../base/runtime/command/usageError';
import { accessFromVariables, variableOf } from './etcdctlVariables';
import { canonicalTarget, endpointsIn } from './targetSpelling';
import type { Flags, OptionsOf } from '../flags';

/** Options for a store with access control; the names are etcdctl's. */
export const accessFlags = {
  '--cacert <file>': 'CA certificate (PEM) of the cluster',
  '--cert <file>': 'client certificate (PEM)',
  '--key <file>': 'private key (PEM) for --cert',
  '--server-name <name>': "host name in the members' certificates",
  '--user <name[:password]>': 'user to log in as',
  '--password <text>': { help: 'password, if --user includes none', env: 'ETCDCTL_PASSWORD' },
} satisfies Flags;

export type AccessOptions = OptionsOf<typeof accessFlags>;

/** Adds TLS files and credentials to the target. @throws UsageError if they do not apply. */
export function withAccess(target: TargetChoice, options: AccessOptions): TargetChoice {
  // A cluster file describes its own access.
  const isNamed = target.kind === 'endpoints' && target.control === undefined;
  const inherited = isNamed ? accessFromVariables(target.urls, options) : {};
  const { cacert, cert, key, serverName, user, password } = { ...options, ...inherited };
  // A password alone is ignored, because it may come from ETCDCTL_PASSWORD.
  if ([cacert, cert, key, serverName, user].every((value) => value === undefined)) return target;
  if (target.kind !== 'endpoints' && (target.kind !== 'cluster' || user !== undefined)) {
    const names = '--cacert, --cert, --key, --server-name and --user';
    const exception = 'A cluster file takes all but --user.';
    throw new UsageError(
      `${names} apply only to a live cluster: add --endpoints HOST:PORT. ${exception}`,
    );
  }
  if ((cert === undefined) !== (key === undefined)) {
    throw new UsageError('--cert and --key must be used together');
  }
  const fileOf = (name: string, path: string): Buffer =>
    orUsageError(name in inherited ? variableOf(name) : `--${name}`, () => readFileSync(path));
  const tls = {
    ...(cacert === undefined ? {} : { rootCerts: fileOf('cacert', cacert) }),
    ...(cert === undefined ? {} : { certChain: fileOf('cert', cert) }),
    ...(key === undefined ? {} : { privateKey: fileOf('key', key) }),
    ...(serverName === undefined ? {} : { serverName }),
  };
  if (target.kind === 'cluster') return { ...target, clientTls: tls };
  const hasTls = Object.keys(tls).length > 0;
  return {
    ...target,
    ...(hasTls ? { tls: { ...target.tls, ...tls } } : {}),
    ...(user === undefined ? {} : { user: userOf(user, password) }),
  };
}

function userOf(
  text: string,
  password: string | undefined,
): { readonly name: string; readonly password: string } {
  const colon = text.indexOf(':');
  if (colon > 0) return { name: text.slice(0, colon), password: text.slice(colon + 1) };
  if (colon < 0 && text !== '' && password !== undefined) return { name: text, password };
  throw new UsageError('--user must be name:password, or name with --password or ETCDCTL_PASSWORD');
}

/** Reads and validates a cluster file, which describes a store to start or a live cluster. */
function clusterTarget(name: string): TargetChoice {
  try {
    const file = clusterFileNamed(name);
    const document = readClusterFile(file);
    if (!('urls' in document)) return { kind: 'cluster', file };
    const { urls, commands, sidecars } = document;
    const control = { directory: dirname(resolve(file)), commands, sidecars };
    const tls = readClientTls(file, document);
    return { kind: 'endpoints', urls, control, ...(tls && { tls }) };
  } catch (error) {
    if (error instanceof ClusterFileError) throw new UsageError(error.message);
    throw error;
  }
}

/** Parses `PATH` or `OLD,NEW`, and checks up front that the two versions can share a cluster. */
function binariesIn(text: string): { readonly binary: string; readonly newer?: string } {
  const binaries = text.split(',');
  if (binaries.length === 1 || existsSync(text)) return { binary: text };
  const [binary, newer, ...extra] = binaries;
  if (!binary || !newer || extra.length > 0) {
    throw new UsageError(`--target "etcd:${text}" must name one binary or two: etcd:OLD,NEW`);
  }
  versionsOf(binary, newer);
  return { binary, newer };
}

export function parseTarget(text: string, runtime: MemberRuntime = 'process'): TargetChoice {
  const target = targetNamed(canonicalTarget(text), runtime);
  if (target.kind === 'cluster' || ('runtime' in target && runtime === 'process')) {
    requireMemberProcesses();
  }
  return target;
}

function targetNamed(text: string, runtime: MemberRuntime): TargetChoice {
  if (text === 'reference' || text === 'etcd') return { kind: text, runtime };
  const colon = text.indexOf(':');
  const [kind, argument] = [text.slice(0, colon), text.slice(colon + 1)];
  if (kind === 'image') return { kind, image: argument };
  if (kind === 'cluster') return clusterTarget(argument);
  if (kind === 'endpoints') return { kind, urls: endpointsIn(text) };
  if (runtime === 'process') return { kind: 'etcd', runtime, ...binariesIn(argument) };
  throw new UsageError(`--target "${text}" is a binary; containers run an image (image:REF)`);
}
