/** `--apiserver` reports a problem before the store gets any request, or as soon as possible. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { apiServerTest, runUnderFaults } from '../../../chaos';
import { startShapeStore } from '../../../chaos/suites/apiserver/testing/shapeStore';
import { ROOTED_KEY } from '../../../chaos/cluster/targets/live/footprint';
import { EtcdClient, FROM_KEY } from '../../etcd/client';
import { checkApiServerOption, type ApiServerFlags } from './apiServerOption';

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-test-'));
afterAll(() => rmSync(DIRECTORY, { recursive: true }));

/** A fake API server that prints its version, and otherwise exits as if its store failed. */
const APISERVER = join(DIRECTORY, 'kube-apiserver');
const SCRIPT = `#!/bin/sh
[ "$1" = --version ] && echo Kubernetes v1.34.3 && exit
printf '%s\\n' "$@"
echo 'Error: the store is of no use'
exit 1
`;
writeFileSync(APISERVER, SCRIPT, { mode: 0o755 });

const validFlags = {
  apiserver: APISERVER,
  profile: 'kubernetes',
  target: 'reference',
  runtime: 'process',
} as const;
const LIVE_TARGET = 'endpoints:http://127.0.0.1:1';

it.each<readonly [Partial<ApiServerFlags>, string]>([
  [{ apiserver: join(DIRECTORY, 'none') }, 'none: there is no such file'],
  [{ apiserver: DIRECTORY }, 'it is not an executable file'],
  [{ apiserver: process.execPath }, 'is not kube-apiserver: --version prints "v'],
  [{ profile: 'etcd' }, 'needs --profile kubernetes'],
  [{ auth: true }, 'cannot be used with --auth'],
  [{ target: LIVE_TARGET }, 'cannot be used on a shared cluster'],
])('--apiserver is rejected with the options: %j', async (options, message) => {
  await expect(checkApiServerOption({ ...validFlags, ...options })).rejects.toThrow(message);
});

it('--apiserver accepts --own endpoints, and the apiserver workload requires it', async () => {
  await checkApiServerOption({ ...validFlags, target: LIVE_TARGET, own: true });
  const withoutApiServer = { profile: 'etcd', target: LIVE_TARGET, runtime: 'process' } as const;
  await checkApiServerOption(withoutApiServer);
  const checking = checkApiServerOption({ ...withoutApiServer, workload: ['apiserver'] });
  await expect(checking).rejects.toThrow('needs --apiserver PATH');
});

it('a run reports why an API server failed to start, and removes its temp files', async () => {
  await using store = await startShapeStore();
  const test = apiServerTest({ binary: APISERVER, faults: [], seconds: 1, clients: 1 });
  const running = runUnderFaults(test, store.target, { seed: '1', directory: DIRECTORY });
  await expect(running).rejects.toThrow(
    'a1 crashed (exit code 1): Error: the store is of no use; its log is',
  );
  const flags = readFileSync(join(DIRECTORY, 'a1.log'), 'utf8');
  expect(flags).toMatch(/^--etcd-prefix=\/crucible\/run-\w+\/registry$/m);
  expect(existsSync(dirname(/--token-auth-file=(.*)/.exec(flags)![1]!))).toBe(false);
}, 120_000);

it('a run deletes the keys that its API servers wrote to an existing store', async () => {
  await using store = await startShapeStore();
  const running = await store.target.start();
  const endpoints = running.members().map(({ clientUrl }) => clientUrl);
  const client = new EtcdClient({ endpoints, timeoutMs: 60_000 });
  const { keyPrefix } = running.part!;
  for (const key of [`${keyPrefix}${ROOTED_KEY}`, `/${keyPrefix}registry/a`, '/registry/a']) {
    await client.put({ key, value: '1' });
  }
  await running[Symbol.asyncDispose]();
  const left = await client.range({ key: '\0', end: FROM_KEY }).finally(() => client.close());
  expect(left).toMatchObject({ value: { kvs: [{ key: '/registry/a' }] } });
}, 120_000);
