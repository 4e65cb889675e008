/**
 * Network faults between members: partitions of various shapes, and slow or lossy links. Clients
 * can still reach every member, so stale responses can be detected.
 */
import { allNames, type Capability, type LinkShape, type RunningCluster } from '../targets/target';
import { pollUntil } from '../../time/wait';
import { defineFault, describeAim, each, faultsIn, type Aim, type Fault } from './fault';
import { healLinks, nothingToHeal } from './healing';

/** Directed links, each carrying the traffic from `from` to `to`. */
type Links = readonly (readonly [from: string, to: string])[];
type ChooseLinks = (all: readonly string[], members: readonly string[]) => Links;

const CUT_COLOUR = '#2e86ab';
const linkFault = faultsIn('#3c9d8f');

/** How long to wait for traffic on a link. Even idle members exchange heartbeats by then. */
const TRAFFIC_LIMIT_MS = 2_000;

/** Whether the target confirms that the fault affected traffic on at least one of the links. */
function hitsTraffic(cluster: RunningCluster, links: Links): Promise<boolean> {
  const wasHit = async (): Promise<boolean> => {
    for (const [from, to] of links) if (await cluster.wasHit?.(from, to)) return true;
    return false;
  };
  return pollUntil(wasHit, { limitMs: links.length === 0 ? 0 : TRAFFIC_LIMIT_MS });
}

/** `among` lists the processes whose links can be chosen. Default: the members and the helpers. */
function cutFault(name: string, aim: Aim, chooseLinks: ChooseLinks, among = allNames): Fault {
  return defineFault({
    name,
    needs: ['partition'],
    aim,
    colour: CUT_COLOUR,
    inject: async (cluster, members) => {
      for (const [from, to] of chooseLinks(among(cluster), members)) await cluster.cut(from, to);
    },
    hasStruck: (cluster, members) => hitsTraffic(cluster, chooseLinks(among(cluster), members)),
    heal: healLinks,
  });
}

function memberNamesOf(cluster: RunningCluster): readonly string[] {
  return cluster.members().map(({ name }) => name);
}

/** All links from one group to another, in that direction. */
function linksBetween(from: readonly string[], to: readonly string[]): Links {
  return from.flatMap((name) =>
    to.filter((other) => other !== name).map((other) => [name, other] as const),
  );
}

function bothWays(left: readonly string[], right: readonly string[]): Links {
  return [...linksBetween(left, right), ...linksBetween(right, left)];
}

function without(all: readonly string[], members: readonly string[]): readonly string[] {
  return all.filter((name) => !members.includes(name));
}

/** Partitions the members from the others in both directions. Clients still reach them. */
export function partition(aim: Aim = 'minority'): Fault {
  return cutFault(`partition ${describeAim(aim)}`, aim, (all, members) =>
    bothWays(members, without(all, members)),
  );
}

/** Partitions the members from the others and from each other. */
export function isolate(aim: Aim = 'all'): Fault {
  return cutFault(`isolate ${describeAim(aim)}`, aim, (all, members) =>
    members.flatMap((name) => bothWays([name], without(all, [name]))),
  );
}

/** Drops the members' outgoing peer traffic. They still receive messages. */
export function mute(aim: Aim = 'leader'): Fault {
  return cutFault(`mute ${describeAim(aim)}`, aim, (all, members) =>
    linksBetween(members, without(all, members)),
  );
}

/** Drops the members' incoming peer traffic. They can still send messages. */
export function deafen(aim: Aim = 'leader'): Fault {
  return cutFault(`deafen ${describeAim(aim)}`, aim, (all, members) =>
    linksBetween(without(all, members), members),
  );
}

/** Cuts the link between each targeted member and the next one. Both still reach a majority. */
export function cutLink(aim: Aim = 'random'): Fault {
  const chooseLinks: ChooseLinks = (all, members) =>
    members.flatMap((name) => bothWays([name], [all[(all.indexOf(name) + 1) % all.length]!]));
  return cutFault(`cut link of ${describeAim(aim)}`, aim, chooseLinks, memberNamesOf);
}

/** Splits the cluster into two halves that are connected only through the targeted member. */
export function bridge(aim: Aim = 'random'): Fault {
  const chooseLinks: ChooseLinks = (all, members) => {
    const others = without(all, members.slice(0, 1));
    const half = Math.ceil(others.length / 2);
    return bothWays(others.slice(0, half), others.slice(half));
  };
  return cutFault(`bridge at ${describeAim(aim)}`, aim, chooseLinks, memberNamesOf);
}

/**
 * Cuts links so that each member sees a different majority. With fewer than five members this is
 * impossible in both directions, so only each member's traffic to the next one is dropped.
 */
export function ring(): Fault {
  const chooseLinks: ChooseLinks = (all) => {
    const n = all.length;
    if (n < 5) return all.map((name, i) => [name, all[(i + 1) % n]!] as const);
    const radius = Math.floor((Math.floor(n / 2) + 1) / 2);
    return all.flatMap((name, i) => {
      const distant = all.filter((_, j) => Math.min((n + i - j) % n, (n + j - i) % n) > radius);
      return linksBetween([name], distant);
    });
  };
  return cutFault('ring', 'all', chooseLinks, memberNamesOf);
}

function shapeFault(name: string, aim: Aim, needs: readonly Capability[], shape: LinkShape): Fault {
  return linkFault(name, aim, {
    needs,
    inject: async (cluster, members) => {
      const links = bothWays(members, allNames(cluster));
      const uniqueLinks = new Map(links.map((link) => [link.join('>'), link]));
      for (const [from, to] of uniqueLinks.values()) await cluster.shape(from, to, shape);
    },
    hasStruck: (cluster, members) => hitsTraffic(cluster, bothWays(members, allNames(cluster))),
    heal: healLinks,
  });
}

/** Delays traffic in both directions, by default by 50 ms plus jitter. That is half a heartbeat. */
export function latency(aim: Aim = 'all', delayMs = 50, jitterMs = delayMs / 2): Fault {
  return shapeFault(`delay ${delayMs} ms`, aim, ['delay'], { delayMs, jitterMs });
}

/** Limits bandwidth, by default to 1 Mbit/s. */
export function bandwidth(aim: Aim = 'all', bytesPerSecond = 125_000): Fault {
  const name = `${Math.round(bytesPerSecond / 1_000)} kB/s`;
  return shapeFault(name, aim, ['bandwidth'], { bytesPerSecond });
}

/** Drops packets, by default 20%. */
export function loss(aim: Aim = 'all', share = 0.2): Fault {
  return shapeFault(`lose ${share * 100} %`, aim, ['loss'], { loss: share });
}

/** Duplicates packets, by default 20%. */
export function duplicate(aim: Aim = 'all', share = 0.2): Fault {
  return shapeFault(`duplicate ${share * 100} %`, aim, ['duplicate'], { duplicate: share });
}

/** Reorders packets, by default 25%. */
export function reorder(aim: Aim = 'all', share = 0.25): Fault {
  return shapeFault(`reorder ${share * 100} %`, aim, ['reorder'], { reorder: share });
}

/** Resets the members' connections, losing data in flight. New connections work. */
export function reset(aim: Aim = 'all'): Fault {
  const inject = each((cluster, name) => cluster.breakConnections(name));
  return linkFault('reset', aim, { needs: ['reset'], inject, heal: nothingToHeal });
}
