/** A store under measurement: its processes, a client of its leader, and its memory use. */
import { readFileSync } from 'node:fs';
import type { RunningCluster } from '../../chaos/cluster/targets/target';
import { etcdProcess } from '../../chaos/cluster/targets/processes/etcdProcess';
import { referenceProcess } from '../../chaos/cluster/targets/processes/referenceProcess';
import { EtcdClient } from '../../src/etcd/client';

export { inParallel } from '../../chaos/stage';

export interface StoreOptions {
  readonly target: 'reference' | 'etcd';
  readonly memberCount: number;
  /** Extra command-line flags for every member. */
  readonly flags?: readonly string[];
  /** Node.js flags for the members of the reference. */
  readonly nodeFlags?: readonly string[];
  /** Parent of the data directories. Default: the system's temporary directory. */
  readonly directory?: string | undefined;
}

const etcdFlags = ['--quota-backend-bytes', String(8 * 2 ** 30)];

/** Returns a process's anonymous memory: its heaps and buffers, but not mapped files. */
export function anonymousBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return 1024 * Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1] ?? NaN);
}

export class MeasuredStore implements AsyncDisposable {
  private constructor(
    readonly cluster: RunningCluster,
    readonly client: EtcdClient,
    /** Index of the leader among the client's endpoints. */
    readonly leaderEndpoint: number,
  ) {}

  static async start(options: StoreOptions): Promise<MeasuredStore> {
    const { target, memberCount, flags = [], nodeFlags = [], directory } = options;
    // Proxies between the members are off, because they would add to the measurement.
    const commonOptions = {
      memberCount,
      partitions: false,
      ...(directory !== undefined && { directory }),
    };
    const cluster = await (
      target === 'etcd'
        ? etcdProcess({ ...commonOptions, argvExtra: [...etcdFlags, ...flags] })
        : referenceProcess({ ...commonOptions, argvExtra: flags, nodeArgv: nodeFlags })
    ).start();
    const members = cluster.members();
    const leader = await cluster.leader();
    const leaderEndpoint = Math.max(
      0,
      members.findIndex(({ name }) => name === leader),
    );
    const endpoints = members.map(({ clientUrl }) => clientUrl);
    const client = new EtcdClient({ endpoints, timeoutMs: 60_000 });
    return new MeasuredStore(cluster, client, leaderEndpoint);
  }

  /** Returns the anonymous memory of each running member. */
  anonBytes(): number[] {
    return this.cluster
      .members()
      .flatMap(({ pid }) => (pid === undefined ? [] : anonymousBytes(pid)));
  }

  /** Throws if a member crashed, which would make the measurement meaningless. */
  assertUp(): void {
    const [exit] = this.cluster.unexpectedExits();
    if (exit !== undefined) throw new Error(`${exit.member} crashed: ${exit.logTail}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    await this.cluster[Symbol.asyncDispose]();
  }
}

/** Returns the response of a successful request, and throws for any other outcome. */
export async function expectOk<T extends { readonly type: string }>(
  request: Promise<T>,
): Promise<Extract<T, { readonly type: 'ok' }>> {
  const outcome = await request;
  if (outcome.type === 'ok') return outcome as Extract<T, { readonly type: 'ok' }>;
  throw new Error(`the request failed: ${JSON.stringify(outcome)}`);
}
