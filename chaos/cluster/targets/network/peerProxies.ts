/** Opens the proxies between member processes: for links, and behind those for Raft messages. */
import type { Capability } from '../target';
import { BypassWatch } from './bypassWatch';
import { LinkProxies, type LinkRoute } from './linkProxies';
import type { MemberProcess } from '../processes/memberProcess';
import type { MemberLocation } from '../memberSetup';
import { MessageProxies } from '../messages/messageProxies';
import { MemberSockets } from './memberSockets';

export interface PeerProxies {
  readonly proxies?: LinkProxies;
  readonly messageProxies?: MessageProxies | undefined;
  readonly bypassWatch?: BypassWatch | undefined;
}

/** `isCustom`: whether the user chose the addresses on the command line, and may have erred. */
export async function openPeerProxies(
  units: readonly MemberProcess[],
  locations: readonly MemberLocation[],
  capabilities: ReadonlySet<Capability>,
  isCustom: boolean,
): Promise<PeerProxies> {
  if (!capabilities.has('partition')) return {};
  const messageProxies = capabilities.has('messages') ? new MessageProxies() : undefined;
  let proxies: LinkProxies | undefined;
  try {
    const routes: LinkRoute[] = [];
    for (const { name, host, peerPort, ports, advertised } of locations) {
      const route = { from: undefined, to: name, host };
      const viaPort = await messageProxies?.listen(peerPort);
      routes.push({ ...route, port: peerPort, proxyPort: advertised.port, viaPort });
      for (const [portName, port] of Object.entries(ports))
        routes.push({ ...route, port, proxyPort: advertised.ports[portName]! });
    }
    const sockets = new MemberSockets(units.map((unit, i) => ({ ...locations[i]!, unit })));
    proxies = await LinkProxies.forRoutes(routes, sockets);
    if (isCustom) await proxies.listenForDatagrams();
    for (const { name, socksPort } of locations)
      if (socksPort !== undefined) await proxies.listenForSocks(name, socksPort);
    const bypassWatch = isCustom ? new BypassWatch(sockets, proxies, units) : undefined;
    return { proxies, messageProxies, bypassWatch };
  } catch (error) {
    proxies?.close();
    messageProxies?.close();
    throw error;
  }
}
