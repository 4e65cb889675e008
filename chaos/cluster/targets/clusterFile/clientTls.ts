/** The certificates with which clients reach the members of a cluster file. */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { createSecureContext } from 'node:tls';

import type { TlsOptions } from '../../../../src/etcd/client';
import { ClusterFileError } from './fieldReader';

/** The fields have the names of etcdctl's flags. A path is relative to the cluster file. */
export const tlsFields = ['cacert', 'cert', 'key', 'serverName'] as const;

export type ClientTls = Readonly<Partial<Record<(typeof tlsFields)[number], string | undefined>>>;

/**
 * Returns nothing if the file has none of the fields.
 * @throws ClusterFileError if a field is unusable.
 */
export function readClientTls(file: string, fields: ClientTls): TlsOptions | undefined {
  if (tlsFields.every((name) => fields[name] === undefined)) return undefined;
  const attempt = <T>(name: string, work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw new ClusterFileError(`${file}: "${name}" cannot be used: ${(error as Error).message}`);
    }
  };
  const [ca, cert, key] = (['cacert', 'cert', 'key'] as const).map((name) => {
    const path = fields[name];
    return path && attempt(name, () => readFileSync(resolve(dirname(file), path)));
  });
  if (cert && key) attempt('cert', () => createSecureContext({ cert, key }));
  const { serverName } = fields;
  return {
    ...(ca && { rootCerts: ca }),
    ...(cert && key && { certChain: cert, privateKey: key }),
    ...(serverName && { serverName }),
  };
}
