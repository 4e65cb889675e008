/** Puts etcd's gRPC proxy in front of one member of a cluster. */
import { dirname, join } from 'node:path';

import { TargetError, type Cluster, type Member, type RunningCluster } from './target';
import { waitFor } from '../../time/wait';
import { afterStart, withOverrides, START_ATTEMPTS_MAX } from './clusterStart';
import { PortReservation } from './network/freePorts';
import { MemberProbe } from './memberProbe';
import { whyExited } from './logs/exitReason';
import { maskLog } from './logs/logFiles';
import { MemberProcess } from './processes/memberProcess';
import type { Environment } from './processes/programEnvironment';

const NAME = 'grpc-proxy';
const READY_LIMIT_MS = 30_000;

/**
 * Returns a cluster whose first member's client URL is that of `command grpc-proxy`. Faults and
 * status queries still go to the member itself.
 */
export function behindGrpcProxy(cluster: Cluster, command: string): Cluster {
  return afterStart(cluster, (running, signal) => startProxy(running, { command, signal }));
}

interface ProxyOptions {
  readonly command: string;
  readonly signal: AbortSignal | undefined;
  /** The member behind the proxy. Default: the first. */
  readonly member?: Member;
  /** More flags. A cluster with TLS needs those for certificates. Default none. */
  readonly flags?: readonly string[];
  readonly environment?: Environment;
}

export interface RunningProxy extends AsyncDisposable {
  readonly unit: MemberProcess;
  readonly url: string;
  /** The name of the member behind it. */
  readonly member: string;
}

export async function startProxy(
  running: RunningCluster,
  options: ProxyOptions,
): Promise<RunningCluster> {
  return withProxy(running, await launchProxy(running, options));
}

/** Starts a proxy beside the cluster, whose members keep their URLs. */
export async function launchProxy(
  running: RunningCluster,
  { command, signal, member = running.members()[0]!, flags = [], environment = {} }: ProxyOptions,
): Promise<RunningProxy> {
  const { tls } = running.access;
  running.transcript?.endAt('the gRPC proxy');
  const logFile = join(dirname(running.log(member.name)!), `${NAME}.log`);
  const marker = `${running.dataDirectory!(member.name)}-${NAME}`;
  using ports = new PortReservation();
  // An unrelated program can take the port first, so a proxy that exits is started again.
  for (let attempt = 1; ; attempt += 1) {
    const address = `127.0.0.1:${(await ports.take(1))[0]}`;
    const clientUrl = `${tls ? 'https' : 'http'}://${address}`;
    const argv = [
      NAME,
      'start',
      `--endpoints=${member.clientUrl}`,
      `--listen-addr=${address}`,
      `--advertise-client-url=${clientUrl}`,
      `--data-dir=${marker}`,
      ...flags,
    ];
    const unit = new MemberProcess({ name: NAME, command, argv, environment, marker, logFile });
    await unit.start();
    using probe = new MemberProbe(clientUrl, tls && { tls });
    const hasSettled = async () => unit.state === 'down' || (await probe.status());
    try {
      await waitFor(hasSettled, { what: 'the gRPC proxy', limitMs: READY_LIMIT_MS, signal });
    } catch (error) {
      await unit.killUnlessDown();
      throw error;
    }
    const stop = (): Promise<void> => unit.killUnlessDown().then(() => maskLog(logFile));
    if (unit.state !== 'down')
      return { unit, url: clientUrl, member: member.name, [Symbol.asyncDispose]: stop };
    if (attempt < START_ATTEMPTS_MAX) continue;
    const reason = whyExited(unit.logTail());
    throw new TargetError('notCapable', `${command} ${NAME} does not start: ${reason}`);
  }
}

function withProxy(running: RunningCluster, proxy: RunningProxy): RunningCluster {
  const { unit, url: clientUrl, member: proxied } = proxy;
  return withOverrides(running, {
    members: () =>
      running.members().map((one) => (one.name === proxied ? { ...one, clientUrl } : one)),
    unexpectedExits: () => [...running.unexpectedExits(), ...unit.unexpectedExits],
    log: (name) => (name === NAME ? unit.logFile : running.log(name)),
    [Symbol.asyncDispose]: async () => {
      await proxy[Symbol.asyncDispose]();
      await running[Symbol.asyncDispose]();
    },
  });
}
