/** Support for stores with a custom command line or a non-etcd API, in processes and containers. */
import type { Member, MemberStatus } from './target';
import type { Address, MemberInfo } from './addresses';
import { withTimeout } from '../../time/wait';
import type { MemberCommand, MemberFiles } from './memberSetup';
import type { PortLayout } from './setupSchema';

type LeaderReport = string | boolean | null | undefined;

/** How to probe the members of a store without etcd's API. */
export interface CustomApi {
  /**
   * Readiness probe for a store without etcd's API. It throws or returns `false` until the member
   * is serving.
   */
  readonly ready: (member: MemberInfo) => unknown;
  /**
   * Function that asks a member for the leader's name, or whether it leads itself. Needs `ready`.
   *
   * Without it, faults cannot target the leader or a follower.
   */
  readonly leader?: ((member: MemberInfo) => LeaderReport | Promise<LeaderReport>) | undefined;
}

/** A kind of process that runs beside the members, such as a sentinel. It gets no clients. */
export interface HelperOptions {
  /** Number of such processes, from 1 to 9. Default 1. */
  readonly count?: number;
  readonly command: MemberCommand;
  readonly files?: MemberFiles;
  /** Throws or returns `false` until the helper is ready. Default: it is ready once it runs. */
  readonly ready?: (helper: MemberInfo) => unknown;
  /** The helper's image, if the members run in containers. Default: the members' image. */
  readonly image?: string;
}

export interface CustomStoreOptions extends PortLayout {
  /** Builds each member's command line. Default: the program with etcd's flags. */
  readonly memberCommand?: MemberCommand | undefined;
  /** Builds each member's configuration files. Default none. */
  readonly files?: MemberFiles | undefined;
  /** The kinds of helpers, by name. Default none. */
  readonly helpers?: Readonly<Record<string, Partial<HelperOptions>>> | undefined;
  /** Runs with the first member once all members respond, before a leader is awaited. */
  readonly init?: ((member: MemberInfo) => unknown) | undefined;
  /** How to probe members that lack etcd's API. Default: members speak etcd's API. */
  readonly api?: CustomApi | undefined;
}

export interface StatusProbe extends Partial<Disposable> {
  status(timeoutMs?: number): Promise<MemberStatus>;
}

export function memberAddressOf(member: Pick<Member, 'name' | 'clientUrl' | 'ports'>): Address {
  const { name, clientUrl, ports = {} } = member;
  const url = clientUrl.includes('://') ? clientUrl : `http://${clientUrl}`;
  const { hostname, port, protocol } = new URL(url);
  const defaultPort = protocol === 'https:' ? 443 : 80;
  return { name, host: hostname, port: Number(port || defaultPort), url, ports };
}

/**
 * Numbers the claims of members that report only their own role. A deposed leader may keep its
 * claim, so the claim that was first seen last must win, as the highest term does in Raft.
 */
export class LeaderClaims {
  private readonly terms = new Map<string, bigint>();
  private latestTerm = 0n;

  termOf(name: string, isLeader: boolean): bigint {
    if (!isLeader) this.terms.delete(name);
    else if (!this.terms.has(name)) this.terms.set(name, (this.latestTerm += 1n));
    return this.terms.get(name) ?? 0n;
  }
}

/** Adapts a custom API to etcd's status. A member's id is its 1-based position in the cluster. */
export function statusProbeOf(
  api: CustomApi,
  member: MemberInfo,
  claims = new LeaderClaims(),
): StatusProbe {
  const names = member.members.map(({ name }) => name);
  const idOf = (name: string): bigint => BigInt(names.indexOf(name) + 1);
  const query = async (): Promise<MemberStatus> => {
    if ((await api.ready(member)) === false) throw new Error('`ready` returned false');
    const leader = (await api.leader?.(member)) ?? '';
    const memberId = idOf(member.name);
    const raftTerm = claims.termOf(member.name, leader === true);
    const status = { memberId, raftTerm, raftIndex: 0n, revision: 0n, version: '' };
    if (leader === true) return { ...status, leaderId: memberId };
    if (leader === false) return { ...status, leaderId: 0n, isFollower: true };
    if (leader === '' || names.includes(leader)) return { ...status, leaderId: idOf(leader) };
    const expected = `one of ${names.join(', ')}, a boolean, or undefined`;
    throw new Error(`\`leader\` returned ${JSON.stringify(leader)}; expected ${expected}`);
  };
  return {
    status: (timeoutMs = 1_000) => withTimeout(timeoutMs, `${member.name} to respond`, query()),
  };
}
