/**
 * The TLS flags of `crucible serve`, with etcd's names.
 *
 * As in etcd, `--trusted-ca-file` alone requires client certificates signed by that CA, because
 * users who set it rely on all other clients being rejected.
 */
import { readFileSync } from 'node:fs';
import { ConfigError, type HostPort } from '../reference/server/config/clusterConfig';
import { boolean } from './etcdFlags';
import type { Flags, OptionsOf } from './flags';
import { orUsageError } from '../base/runtime/command/usageError';

export interface ServeTls {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer | undefined;
  readonly clientCertAuth: boolean;
}

export const securityFlags = {
  '--cert-file <path>': 'certificate (PEM) for clients that connect with https',
  '--key-file <path>': 'private key for --cert-file',
  '--trusted-ca-file <path>': 'require client certificates signed by this CA',
  '--client-cert-auth [bool]': {
    help: 'require client certificates (implied by --trusted-ca-file)',
    parse: boolean,
  },
  '--peer-cert-file <path>': 'certificate (PEM) for incoming and outgoing peer connections',
  '--peer-key-file <path>': 'private key for --peer-cert-file',
  '--peer-trusted-ca-file <path>': 'require peer certificates signed by this CA',
  '--peer-client-cert-auth [bool]': {
    help: 'require peer certificates (implied by --peer-trusted-ca-file)',
    parse: boolean,
  },
} satisfies Flags;

/** Reads the files for clients, or with the prefix `peer-`, those for other members. */
export function tlsOf(
  options: OptionsOf<typeof securityFlags>,
  prefix: '' | 'peer-',
  listen: readonly HostPort[],
): ServeTls | undefined {
  const [certFile, keyFile, caFile] =
    prefix === ''
      ? [options.certFile, options.keyFile, options.trustedCaFile]
      : [options.peerCertFile, options.peerKeyFile, options.peerTrustedCaFile];
  const clientCertAuth = prefix === '' ? options.clientCertAuth : options.peerClientCertAuth;
  const read = (flag: string, path: string): Buffer => orUsageError(flag, () => readFileSync(path));
  const [cert, key] = [`--${prefix}cert-file`, `--${prefix}key-file`];
  if (certFile === undefined && keyFile === undefined) {
    if (listen.some(({ tls }) => tls)) throw new ConfigError(`https:// needs ${cert} and ${key}`);
    return undefined;
  }
  if (certFile === undefined || keyFile === undefined) {
    throw new ConfigError(`${cert} and ${key} must be used together`);
  }
  if (clientCertAuth && caFile === undefined) {
    const auth = `--${prefix}client-cert-auth`;
    throw new ConfigError(`${auth} needs --${prefix}trusted-ca-file`);
  }
  return {
    cert: read(cert, certFile),
    key: read(key, keyFile),
    ca: caFile === undefined ? undefined : read(`--${prefix}trusted-ca-file`, caFile),
    clientCertAuth: caFile !== undefined,
  };
}
