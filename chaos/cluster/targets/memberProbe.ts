/** Queries a member's Maintenance.Status on its own connection, independent of the clients. */
import type { EtcdClient } from '../../../src/etcd/client';
import { isNotLeader } from '../../../src/etcd/client/leaderRoute';
import { storeClient } from './storeClient';
import type { MemberStatus, StoreAccess } from './target';

const TIMEOUT_MS_DEFAULT = 1_000;
/** Timeout of a request to a store whose latency is not known yet. */
export const FIRST_CONTACT_MS = 8_000;
/** A store that responds within this time needs no longer timeouts. */
const PROMPT_MS = 50;
/** Error codes of a store without the Status call, and of a user without permission for it. */
const noStatusCodes: ReadonlySet<string> = new Set(['unimplemented', 'permissionDenied']);

/** A member that rejects every request as a follower has said only that much about itself. */
const followerStatus: MemberStatus = {
  memberId: 0n,
  leaderId: 0n,
  isFollower: true,
  raftTerm: 0n,
  raftIndex: 0n,
  revision: 0n,
  version: '',
};

/**
 * Measures a store's latency with `request`, which must reject without a response. The quicker of
 * two requests counts, since one may open the connection or meet a busy machine.
 */
export async function measureLatency(request: () => Promise<unknown>): Promise<number> {
  let bestMs = Infinity;
  for (let i = 0; i < 2 && bestMs > PROMPT_MS; i += 1) {
    const startMs = performance.now();
    await request();
    bestMs = Math.min(bestMs, performance.now() - startMs);
  }
  return bestMs > PROMPT_MS ? bestMs : 0;
}

export class MemberProbe {
  private readonly client: EtcdClient;

  constructor(clientUrl: string, access: StoreAccess = {}) {
    this.client = storeClient([clientUrl], access, { timeoutsBeforeReconnect: 1 });
  }

  /** Queries the status once, and rejects if the member does not respond in time. */
  async status(timeoutMs: number = TIMEOUT_MS_DEFAULT): Promise<MemberStatus> {
    const outcome = await this.client.status({ timeoutMs });
    if (outcome.type !== 'ok' && noStatusCodes.has(outcome.code))
      return this.statusFromRead(timeoutMs);
    if (outcome.type !== 'ok' && isNotLeader(outcome)) return followerStatus;
    if (outcome.type !== 'ok') {
      throw new Error(`status of ${this.client.endpoints[0]}: ${outcome.code}: ${outcome.error}`);
    }
    const { leader, raftTerm, raftIndex, version } = outcome.value;
    const { memberId, clusterId } = outcome;
    const revision = BigInt(outcome.revision);
    return { memberId, clusterId, leaderId: leader, raftTerm, raftIndex, revision, version };
  }

  /** Returns the error if reads are denied for lack of authorization; otherwise undefined. */
  async authError(): Promise<string | undefined> {
    const outcome = await this.client.range({ key: this.client.healthKey });
    if (outcome.type === 'ok') return undefined;
    const { code, error, reason } = outcome;
    const isAuthError = /^(?:unauthenticated|permissionDenied)$/.test(code);
    return isAuthError || reason === 'noUser' ? `${code}: ${error}` : undefined;
  }

  /** Fallback without the Status call: derives the status from the header of a read. */
  private async statusFromRead(timeoutMs: number): Promise<MemberStatus> {
    const outcome = await this.client.range({ key: this.client.healthKey }, { timeoutMs });
    if (outcome.type !== 'ok' && isNotLeader(outcome)) return followerStatus;
    if (outcome.type !== 'ok') {
      throw new Error(`read at ${this.client.endpoints[0]}: ${outcome.code}: ${outcome.error}`);
    }
    const { memberId, raftTerm, revision } = outcome;
    const unknown = { leaderId: 0n, raftIndex: 0n, version: '' };
    return { ...unknown, memberId, raftTerm: BigInt(raftTerm), revision: BigInt(revision) };
  }

  [Symbol.dispose](): void {
    this.client.close();
  }
}
