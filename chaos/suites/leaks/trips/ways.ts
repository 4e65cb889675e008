/** The ways in which a request reaches a store: at each process, by gRPC or HTTP, as some user. */
import { isInternalError } from '../../../../src/base/helpers/internalError';
import type { Stage } from '../../../stage';
import { base64 } from '../../sampleCalls/samples';
import type { ClusterSampler } from '../clusterSampler';
import type { Role } from '../meters';
import { Port, type Entrance } from './port';
import type { Way } from './script';

/**
 * A request to a follower also passes the leader, so that way comes first and is taken most. The
 * others share most of its code, and what they add is much the same for all calls.
 */
const weights: Readonly<Record<Role, number>> = { follower: 1, member: 1, leader: 0.5, proxy: 0.5 };
const HTTP_FACTOR = 0.25;
const LOGIN_FACTOR = 0.5;

export class Ways implements Disposable {
  readonly all: readonly Way[];

  private constructor(stage: Stage, sampler: ClusterSampler, entrances: readonly Entrance[]) {
    const processes = [...sampler.processes].sort(([a], [b]) => weights[b] - weights[a]);
    this.all = entrances.flatMap((entrance) => {
      const isPlain = !entrance.isHttp && entrance.user === undefined;
      const factor = (entrance.isHttp ? HTTP_FACTOR : 1) * (entrance.user ? LOGIN_FACTOR : 1);
      return processes
        .filter(([role]) => role !== 'proxy' || isPlain)
        .filter(([role]) => role !== 'follower' || !stage.cluster.access.route?.isInUse)
        .map(([role, { clientUrl }]) => {
          const port = new Port(stage, clientUrl, entrance);
          return {
            role,
            port,
            weight: weights[role] * factor,
            run: role === 'proxy' ? atProxy(stage, sampler) : atMember,
          };
        });
    });
  }

  static of(stage: Stage, sampler: ClusterSampler, hasGateway: boolean, user?: string): Ways {
    const login = user === undefined ? {} : { user };
    return new Ways(stage, sampler, [login, ...(hasGateway ? [{ ...login, isHttp: true }] : [])]);
  }

  [Symbol.dispose](): void {
    for (const { port } of this.all) port[Symbol.dispose]();
  }
}

const atMember: Way['run'] = (_, work) => work();

/** A proxy that crashes or hangs leaves the check incomplete, but the members are still checked. */
function atProxy({ signal }: Stage, sampler: ClusterSampler): Way['run'] {
  return async (what, work) => {
    try {
      return sampler.proxyFailure === undefined ? await work() : 0;
    } catch (error) {
      if (isInternalError(error) || signal.aborted) throw error;
      sampler.proxyFailure = `the gRPC proxy failed at a ${what}: ${(error as Error).message}`;
      return 0;
    }
  };
}

export async function hasGatewayAt({ stage, url }: Port): Promise<boolean> {
  using port = new Port(stage, url, { isHttp: true });
  const read = port.start('Range', { key: base64('a') }, stage.healLimitMs);
  await read.ended;
  return read.error === undefined;
}
