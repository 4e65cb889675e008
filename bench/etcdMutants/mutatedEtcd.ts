/** Builds one etcd binary in which any of its mutants can be switched on. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

export interface Mutant {
  readonly id: number;
  /** What changes, and where. */
  readonly text: string;
}

const MODULE = 'go.etcd.io/etcd/server/v3';
const packages = [
  ...['mvcc', 'backend', 'schema'].map((name) => `storage/${name}`),
  ...['lease', 'lease/leasehttp', 'auth', 'etcdserver'],
  ...['apply', 'txn', 'read', 'cindex'].map((name) => `etcdserver/${name}`),
  ...['v3rpc', 'membership', 'v3alarm', 'v3compactor'].map((name) => `etcdserver/api/${name}`),
];

export function buildMutatedEtcd(
  version: string,
  directory: string,
): { readonly binary: string; readonly mutants: readonly Mutant[] } {
  const run = (command: string, argv: readonly string[], env = process.env): string =>
    execFileSync(command, argv, { cwd: __dirname, env, encoding: 'utf8' }).trim();
  const module = run('go', ['mod', 'download', '-json', `${MODULE}@v${version}`]);
  const copy = join(directory, 'server');
  // Go's module cache is read-only, and a copy keeps those modes.
  run('cp', ['-R', (JSON.parse(module) as { Dir: string }).Dir, copy]);
  run('chmod', ['-R', 'u+w', copy]);
  const mutants = run('go', ['run', '.', copy, MODULE, ...packages])
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([id, ...words]) => ({ id: Number(id), text: words.join(' ') }));
  const env = { ...process.env, REPLACE: `${MODULE}=${copy}` };
  const binary = run(join(__dirname, '..', '..', '.ci', 'buildEtcd'), [directory, version], env);
  return { binary, mutants };
}
