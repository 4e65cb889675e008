/** Creates a CA, and certificates for clients and for members on 127.0.0.1. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { TlsOptions } from '../../../etcd/client';

export class Certificates {
  constructor(private readonly directory: string) {
    mkdirSync(directory, { recursive: true });
    this.make('ca', ['-addext', 'basicConstraints=critical,CA:TRUE']);
    for (const name of ['member', 'client']) {
      const signer = ['-CA', 'ca.crt', '-CAkey', 'ca.key', '-addext', 'basicConstraints=CA:FALSE'];
      this.make(name, [...signer, '-addext', 'subjectAltName=IP:127.0.0.1']);
    }
  }

  path(file: string): string {
    return join(this.directory, file);
  }

  get forClients(): TlsOptions {
    const read = (file: string): Buffer => readFileSync(this.path(file));
    return {
      rootCerts: read('ca.crt'),
      certChain: read('client.crt'),
      privateKey: read('client.key'),
    };
  }

  private make(name: string, extraArgs: readonly string[]): void {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
    const subject = ['-subj', `/CN=${name}`, '-days', '2'];
    const out = ['-keyout', `${name}.key`, '-out', `${name}.crt`];
    openssl(this.directory, 'req', '-x509', ...key, ...subject, ...out, ...extraArgs);
  }
}

export function openssl(directory: string, ...args: readonly string[]): void {
  execFileSync('openssl', args, { cwd: directory, stdio: 'pipe' });
}
