/** Writes a run's certificates to files and builds the etcd flags that refer to them. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { TlsOptions } from '../../../src/etcd/client';
import {
  makeCertificates,
  type CertificateAuthority,
  type RunCertificates,
  type TlsPaths,
} from './certificates';
import { flagsOf } from './memberSetup';

export interface ClusterTlsFiles {
  /** The CA that clients trust, and their certificate if members require one. */
  readonly client: TlsOptions;
  readonly flags: readonly string[];
  readonly paths: TlsPaths;
  /** Each file's path on this machine and its path as members see it. */
  readonly files: readonly { readonly source: string; readonly target: string }[];
}

export interface CertificateOptions {
  /** The user that clients authenticate as by certificate. Default: no client certificate. */
  readonly user?: string | undefined;
  /** Addresses of the members in addition to 127.0.0.1. */
  readonly hosts?: readonly string[];
  /** The folder in which members see the files. Default: where they are written. */
  readonly seenIn?: string;
  /** Default: a new one. */
  readonly authority?: CertificateAuthority | undefined;
}

/** Writes the certificates. Peers use mutual TLS; clients need a certificate only for `user`. */
export async function writeCertificates(
  directory: string,
  { user, hosts, seenIn, authority }: CertificateOptions = {},
): Promise<ClusterTlsFiles> {
  const { ca, cert, key, client } = makeCertificates(Date.now(), user, hosts, authority);
  const files: { source: string; target: string }[] = [];
  const folder = join(directory, 'tls');
  await mkdir(folder, { recursive: true });
  const write = async (name: string, text: string): Promise<string> => {
    const path = join(folder, name);
    await writeFile(path, text, { mode: 0o600 });
    const target = seenIn === undefined ? path : `${seenIn}/${name}`;
    files.push({ source: path, target });
    return target;
  };
  const caFile = await write('ca.pem', ca);
  const certFile = await write('member.pem', cert);
  const keyFile = await write('member-key.pem', key);
  const flags = [
    ...flagsOf({ 'cert-file': certFile, 'key-file': keyFile }),
    ...flagsOf({ 'peer-cert-file': certFile, 'peer-key-file': keyFile }),
    ...flagsOf({ 'peer-trusted-ca-file': caFile }),
    '--peer-client-cert-auth',
    ...(client ? ['--client-cert-auth', '--trusted-ca-file', caFile] : []),
  ];
  return { client: clientTlsOf(ca, client), flags, paths: { caFile, certFile, keyFile }, files };
}

/** Returns the settings of a client that trusts a CA, and may have a certificate of its own. */
export function clientTlsOf(ca: string, client?: RunCertificates['client']): TlsOptions {
  return {
    rootCerts: Buffer.from(ca),
    ...(client && { privateKey: Buffer.from(client.key), certChain: Buffer.from(client.cert) }),
  };
}
