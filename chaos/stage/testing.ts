/** Stubs for a `Stage` without real processes, for testing test scripts and the test runner. */
import type { Cluster, MemberStatus, RunningCluster } from '../cluster/targets/target';
import { Stage } from './stage';

export const stubStatus: MemberStatus = {
  memberId: 1n,
  leaderId: 1n,
  raftTerm: 1n,
  raftIndex: 9n,
  revision: 1_000_000n,
  version: '3.5.0',
};

/** Returns a stub one-member cluster at this URL, as if the run had started it. */
export function stubCluster(clientUrl: string, overrides: Partial<RunningCluster> = {}): Cluster {
  const running = {
    description: { target: 'stub', how: 'in this test', memberCount: 1 },
    capabilities: new Set(['ownStore', 'compaction', 'hash', 'defragment']),
    access: {},
    members: () => [{ name: 'm1', clientUrl, pid: undefined, state: 'running' }],
    unexpectedExits: () => [],
    log: () => undefined,
    status: () => Promise.resolve(stubStatus),
    [Symbol.asyncDispose]: () => Promise.resolve(),
    ...overrides,
  } as RunningCluster;
  const { description, capabilities } = running;
  return { description, capabilities, start: () => Promise.resolve(running) };
}

/** Opens a `Stage` on a local server that the caller has started on `port`. */
export function stageAt(port: number, seed: string): Promise<Stage> {
  return Stage.open(stubCluster(`http://127.0.0.1:${port}`), {
    name: 'test',
    seed,
    timeoutMs: 20_000,
  });
}
