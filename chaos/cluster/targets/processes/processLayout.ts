/** Assigns addresses on this machine to the members and helpers of a cluster of processes. */
import type { NamedPorts } from '../addresses';
import type { ProcessClusterOptions } from '../clusterOptions';
import type { CustomStoreOptions } from '../customStore';
import type { PortReservation } from '../network/freePorts';
import type { MemberLocation, Role } from '../memberSetup';

const PROXY_HOST = '127.0.0.1';
/** Where members listen if their proxies have the same port numbers. Linux routes all of 127/8. */
export const SECOND_HOST = '127.0.0.2';

type LayoutOptions = CustomStoreOptions & Pick<ProcessClusterOptions, 'identity'>;

export async function locateProcesses(
  roles: readonly Role[],
  { ports: names = [], singlePort, samePorts, nextPorts, identity }: LayoutOptions,
  { hasProxies, hasSocks }: { readonly hasProxies: boolean; readonly hasSocks: boolean },
  reservation: PortReservation,
): Promise<readonly MemberLocation[]> {
  const hasProxyPorts = hasProxies && !samePorts;
  const countEach = 2 + (1 + names.length) * (hasProxyPorts ? 2 : 1);
  const numbers = [...(await reservation.take(roles.length * countEach, nextPorts))];
  const next = (): number => numbers.pop()!;
  const nextNamed = (): NamedPorts => Object.fromEntries(names.map((name) => [name, next()]));
  return roles.map((role, i) => {
    const given = identity?.peerPorts[i];
    const clientPort = next();
    const peerPort = singlePort ? clientPort : (!hasProxyPorts && given) || next();
    const ports = nextNamed();
    const proxies = hasProxyPorts
      ? { port: given ?? next(), ports: nextNamed() }
      : { port: peerPort, ports };
    const host = hasProxies && samePorts ? SECOND_HOST : PROXY_HOST;
    const advertised = { host: PROXY_HOST, ...proxies };
    const socksPort = hasSocks ? next() : undefined;
    return { ...role, host, clientPort, peerPort, ports, advertised, socksPort };
  });
}
