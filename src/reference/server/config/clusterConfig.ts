/**
 * The initial members: parsed from etcd's `--initial-cluster` notation, checked, and given ids.
 *
 * Ids of initial members are derived from the cluster token and the peer URLs, so all members
 * compute the same ids independently and detect a member of another cluster. A member added later
 * gets its id from the cluster id, its peer URLs and the time, so URLs can be reused but ids never
 * are. Ids have 52 bits (exact as a JavaScript number) and are never 0.
 */
import { createHash } from 'node:crypto';

export interface MemberAddress {
  readonly id: number;
  readonly name: string;
  /** The member's peer URLs: sorted, and never empty. */
  readonly peerUrls: readonly string[];
}

/** The parsed `--initial-cluster`: all members of a new cluster, or some of a running one. */
export interface ClusterConfig {
  readonly token: string;
  /** Id of a new cluster that is bootstrapped with these members. */
  readonly clusterId: number;
  readonly self: MemberAddress;
  /** The listed members, including `self`, sorted by id. */
  readonly members: readonly MemberAddress[];
}

/** An invalid configuration. The message says which setting is wrong and why. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

export interface HostPort {
  readonly host: string;
  readonly port: number;
  /** True for an https URL. */
  readonly tls: boolean;
}

/** Parses `http://host:port` or `https://host:port`. Otherwise throws an error naming `flag`. */
export function parseUrl(flag: string, text: string): HostPort {
  let url: URL;
  try {
    url = new URL(text);
  } catch {
    throw new ConfigError(`${flag}: "${text}" is not a URL (expected http://host:port)`);
  }
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    const hint = 'only http:// and https:// are supported';
    throw new ConfigError(`${flag}: "${text}" uses ${url.protocol}// (${hint})`);
  }
  // `URL` omits the default port of the scheme.
  const port = url.port === '' ? /:(80|443)\/*$/.exec(text)?.[1] : url.port;
  if (port === undefined) throw new ConfigError(`${flag}: "${text}" has no port`);
  if (url.pathname !== '/' || url.search !== '' || url.username !== '') {
    throw new ConfigError(`${flag}: "${text}" has more than a host and a port`);
  }
  const host = url.hostname.replace(/^\[|\]$/g, '');
  return { host, port: Number(port), tls: url.protocol === 'https:' };
}

/** Parses a non-empty, comma-separated list of URLs. */
export function parseUrls(flag: string, text: string): readonly HostPort[] {
  return text.split(',').map((url) => parseUrl(flag, url.trim()));
}

/** The id of a member that is added to a cluster. */
export function newMemberId(clusterId: number, peerUrls: readonly string[], nowMs: number): number {
  return hashId('member', clusterId, ...[...peerUrls].sort(), nowMs);
}

/** Parses `--initial-cluster`, such as `a=url1,b=url2,b=url3`. A member may have several URLs. */
export function parseCluster(name: string, initialCluster: string, token: string): ClusterConfig {
  const urlsByName = new Map<string, string[]>();
  const seenUrls = new Set<string>();
  for (const part of initialCluster.split(',')) {
    const equalsIndex = part.indexOf('=');
    if (equalsIndex <= 0) {
      throw new ConfigError(`--initial-cluster: "${part}" is not name=http://host:port`);
    }
    const memberName = part.slice(0, equalsIndex).trim();
    const peerUrl = part.slice(equalsIndex + 1).trim();
    parseUrl('--initial-cluster', peerUrl);
    if (seenUrls.has(peerUrl)) {
      throw new ConfigError(`--initial-cluster has the peer URL ${peerUrl} twice`);
    }
    seenUrls.add(peerUrl);
    urlsByName.set(memberName, [...(urlsByName.get(memberName) ?? []), peerUrl].sort());
  }
  const members = [...urlsByName].map(([memberName, peerUrls]): MemberAddress => {
    return { id: hashId(token, ...peerUrls), name: memberName, peerUrls };
  });
  members.sort((a, b) => a.id - b.id);
  const self = members.find((member) => member.name === name);
  if (self === undefined) {
    const names = members.map((member) => member.name).join(', ');
    throw new ConfigError(`--name "${name}" is not in --initial-cluster (${names})`);
  }
  const clusterId = hashId(token, ...members.map((member) => member.id));
  return { token, clusterId, self, members };
}

function hashId(...parts: readonly (string | number)[]): number {
  const digest = createHash('sha256').update(parts.join('\n')).digest();
  return digest.readUIntBE(0, 6) * 16 + (digest[6]! >> 4) || 1;
}
