/**
 * etcd's `--experimental-initial-corrupt-check`: before a member joins its cluster, its whole state
 * is read, and its hash is compared with the hashes of the members that can be reached.
 *
 * Invariant: a member with a corrupt state never votes, leads or serves. Peers that do not respond,
 * or whose hashes are not comparable, do not prevent startup.
 */
import type { MemberRecord, StateMachine } from '../../kv';
import type { NodeId } from '../../raft/types';
import { queryPeer } from '../../transport/peerQuery';
import type { PeerTls } from '../../transport/peerSockets';
import { peerAddressOf } from '../assembly/joining';
import type { Logger } from '../config/logger';
import { peerHashOf, type PeerHash } from './peerHash';

/** This member's state is corrupt, so the member must not start. */
export class CorruptStateError extends Error {
  override readonly name = 'CorruptStateError';
}

export interface InitialCheckParts {
  readonly machine: StateMachine;
  readonly self: NodeId;
  readonly tls: PeerTls | undefined;
  readonly logger: Logger;
}

/** Timeout of a hash query. All peers are queried concurrently. */
const QUERY_TIMEOUT_MS = 2_000;

/** Rejects with CorruptStateError if the state is damaged or differs from a peer's. */
export async function initialCorruptCheck(parts: InitialCheckParts): Promise<void> {
  const { machine, self, logger } = parts;
  const id = self.toString(16);
  logger.info('starting initial corruption check', { memberId: id });
  const damage = await findDamage(machine);
  if (damage !== undefined) {
    throw new CorruptStateError(`${id} found its own state damaged: ${damage}`);
  }
  const peers = machine.cluster.members.filter((member) => member.id !== self);
  const matches = await Promise.all(peers.map((peer) => matchesPeer(parts, peer)));
  if (matches.includes(false)) {
    throw new CorruptStateError(`${id} found data inconsistency with peers`);
  }
  logger.info('initial corruption checking passed; no corruption', { memberId: id });
}

/** Scans the state for damage, yielding between steps so that member list queries are served. */
async function findDamage(machine: StateMachine): Promise<string | undefined> {
  const audit = machine.audit();
  for (;;) {
    const outcome = audit.step();
    if (outcome !== undefined) return outcome.damage;
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Returns false if the peer has different data at the same revision. */
async function matchesPeer(parts: InitialCheckParts, peer: MemberRecord): Promise<boolean> {
  const { machine, logger } = parts;
  const { revision, compactedRevision } = machine;
  const logFields = { remotePeer: peer.name, localRevision: revision };
  const localHash = machine.hashKv();
  const response = await queryHash(parts, peer, revision);
  if (response instanceof Error) {
    logger.warn('failed hash kv request', { ...logFields, error: response.message });
    return true;
  }
  if (response.hash === undefined) {
    const isPeerBehind = response.revision < revision;
    const text = isPeerBehind
      ? 'cannot fetch hash from slow remote peer'
      : 'cannot fetch hash from remote peer; local member is behind';
    logger.warn(text, { ...logFields, remoteRevision: response.revision, error: response.refusal });
    return true;
  }
  const { compactRevision } = response;
  const compactRevisions = {
    localCompactRevision: compactedRevision,
    remoteCompactRevision: compactRevision,
  };
  if (compactRevision !== compactedRevision) {
    logger.warn('found different compact revision values from remote peer', {
      ...logFields,
      ...compactRevisions,
    });
    return true;
  }
  if (response.hash === localHash) return true;
  const hashes = { localHash, remoteHash: response.hash };
  logger.warn('found different hash values from remote peer', {
    ...logFields,
    ...compactRevisions,
    ...hashes,
  });
  return false;
}

async function queryHash(
  { tls }: InitialCheckParts,
  peer: MemberRecord,
  revision: number,
): Promise<PeerHash | Error> {
  const address = peerAddressOf(peer);
  if (address === undefined) return new Error(`member ${peer.name} has no valid peer URL`);
  try {
    const bytes = await queryPeer({ kind: 'hashKv', revision }, address, tls, QUERY_TIMEOUT_MS);
    const response = peerHashOf(JSON.parse(new TextDecoder().decode(bytes)));
    return response ?? new Error('the response is not a hash');
  } catch (error) {
    return error as Error;
  }
}
