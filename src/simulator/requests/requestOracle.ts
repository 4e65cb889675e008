/**
 * Follows the log of a plan with `requests`, and passes each entry to the sequential model and to
 * the check of leases.
 *
 * It also completes the history. The linearizability model lacks puts that keep a key's value or
 * lease, and can only guess when a lease ended. So such a write is recorded as the plain puts and
 * deletes that it amounted to, at the moment when it was first applied.
 */
import type { OracleEvent } from '../../../models/oracle/naiveModel';
import { op, type TxnOperation, type Write } from '../../history';
import { KvError, type Applied, type Command } from '../../reference/kv';
import type { Entry, NodeId } from '../../reference/raft/types';
import type { SimMember } from '../cluster/simMember';
import type { SimWorld } from '../world';
import { LeaseLifetimes } from './leaseLifetimes';
import { isRecorded } from './recordedRequests';
import { SequentialModel } from './sequentialModel';

export class RequestOracle {
  readonly model: SequentialModel;
  readonly leases: LeaseLifetimes;
  /** The clients' proposals, by the member and sequence number that identify them in the log. */
  private readonly proposals = new Map<string, Write>();
  /** Members often share the outcome of an entry, which then needs only one check. */
  private readonly checkedOutcomes = new Set<Applied>();

  constructor(
    private readonly world: SimWorld,
    private readonly newProcess: () => number,
  ) {
    const { plan, scheduler, report } = world;
    this.model = new SequentialModel(report);
    this.leases = new LeaseLifetimes(plan, () => scheduler.nowUs / 1000, report);
  }

  /** Call just before a member proposes a client's request. */
  proposing({ id, driver }: SimMember, request: Write): void {
    this.proposals.set(`${id} ${driver!.proposals.upcomingSequence}`, request);
  }

  /** Called for each entry that any member applies. */
  applied(member: NodeId, entry: Entry, outcome: Applied | undefined): void {
    if (entry.index > this.model.lastIndex) this.follow(member, entry, outcome);
    if (outcome === undefined || this.checkedOutcomes.has(outcome)) return;
    this.checkedOutcomes.add(outcome);
    this.model.checkWrite(member, entry.index, outcome);
  }

  private follow(member: NodeId, { index, data }: Entry, outcome: Applied | undefined): void {
    if (outcome === undefined) return this.model.follow(undefined);
    const { machine } = this.world.members[member - 1]!.driver!;
    const { origin, sequence, command } = machine.envelopeOf(index, data);
    const sent = this.proposals.get(`${origin} ${sequence}`);
    const request = sent ?? expiryOf(command);
    this.model.follow(request);
    if (request === undefined || outcome.result instanceof KvError) return;
    if (request.f === 'leaseGrant') {
      this.leases.granted(request.value.lease!, request.value.ttlSeconds);
    } else if (request.f === 'leaseRevoke') {
      this.leases.ended(request.value.lease, sent === undefined ? 'expiry' : 'revocation');
    }
    if (sent === undefined) this.world.marks.hit('lease of a user expired');
    if (!isRecorded(request) && outcome.events.length > 0) this.recordChanges(member);
  }

  /** Records the changes of the newest revision as one transaction. */
  private recordChanges(member: NodeId): void {
    const { recorder } = this.world;
    const { events, revision } = this.model.newest;
    const changes = events[revision]!;
    const txn = op.txn({ success: changes.map(plainWriteOf) });
    const results = changes.map(({ type }) => (type === 'put' ? {} : { deleted: 1 }));
    const id = recorder.invoke({ process: this.newProcess(), member: `n${member}`, ...txn });
    recorder.complete(id, { type: 'ok', value: { succeeded: true, results }, rev: revision });
  }
}

function plainWriteOf({ type, kv: { key, value, lease } }: OracleEvent): TxnOperation {
  if (type === 'delete') return op.delete(key);
  return op.put(key, value, lease === undefined ? {} : { lease });
}

/** Returns the request that a command of the leader itself amounts to, if it ends a lease. */
function expiryOf(command: Command): Write | undefined {
  if (command.kind !== 'leaseRevoke') return undefined;
  return { f: 'leaseRevoke', value: { lease: String(command.id) } };
}
