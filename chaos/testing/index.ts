/** Common helpers of the tests in `chaos`. */
import { spawnSync } from 'node:child_process';

import { LOCAL_ETCD_IMAGE } from '../cluster/targets/containers/images';
import { findOnPath } from '../cluster/targets/processes/etcdProcess';

/** Like `describe`, but without etcd it adds a todo, so that the suite cannot pass vacuously. */
export function describeWithEtcd(title: string, block: () => void): void {
  if (findOnPath('etcd') === undefined) {
    describe(title, () => it.todo('skipped: no etcd on PATH'));
    return;
  }
  describe(title, block);
}

function containerSkipReason(): string | undefined {
  const dockerSucceeds = (...argv: readonly string[]): boolean =>
    spawnSync('docker', argv, { timeout: 20_000 }).status === 0;
  if (!dockerSucceeds('version')) return 'Docker is not running';
  if (dockerSucceeds('image', 'inspect', LOCAL_ETCD_IMAGE)) return undefined;
  return `no image ${LOCAL_ETCD_IMAGE} (run .ci/dockerImages)`;
}

/** Like `describe`, but without Docker or our images it adds a todo with the reason. */
export function describeWithDocker(title: string, block: () => void): void {
  const reason = containerSkipReason();
  describe(title, reason === undefined ? block : () => it.todo(`skipped: ${reason}`));
}

/** Timings that make elections quick enough for tests. */
export const quickTimings = { heartbeatMs: 50, electionMs: 500 } as const;
