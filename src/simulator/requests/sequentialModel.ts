/**
 * Compares every response and event with the sequential model of etcd, in all fields.
 *
 * The log gives the order of the writes, so no search is needed. The model applies a request when
 * its entry is first applied, whether or not its client still waits. A read is compared with the
 * model at the applied index of its member.
 */
import {
  NaiveModel,
  OracleRejection,
  type OracleEvent,
  type OracleResponse,
} from '../../../models/oracle/naiveModel';
import type { RecordedCompletion, TxnOperation, Write } from '../../history';
import type { Applied, KvEvent } from '../../reference/kv';
import type { Index, NodeId } from '../../reference/raft/types';
import { completionOf, keyValueOf } from '../plan/commands';
import type { Invariant, Report } from '../invariants/invariant';

/** The model's position after an entry, and what it expects of that entry. */
interface ModelledEntry {
  readonly revision: number;
  readonly compacted: number;
  readonly write?: ModelledWrite;
}

interface ModelledWrite {
  readonly request: Write;
  readonly response: OracleResponse;
  readonly events: readonly OracleEvent[];
}

export class SequentialModel implements Invariant {
  readonly name = 'sequentialModel';
  readonly sentence = 'Each response and event is the one that the model of etcd gives.';
  readonly newest = new NaiveModel();
  private readonly entries: ModelledEntry[] = [this.position()];

  constructor(private readonly report: Report) {}

  /** The index of the last entry that any member has applied. */
  get lastIndex(): Index {
    return this.entries.length - 1;
  }

  /** Follows the next entry of the log. `request` is undefined if no client could have sent it. */
  follow(request: Write | undefined): void {
    const { newest } = this;
    if (request === undefined) return void this.entries.push(this.position());
    const nextRevision = newest.revision + 1;
    const response = newest.apply(request);
    const events = newest.events[nextRevision] ?? [];
    this.entries.push({ ...this.position(), write: { request, response, events } });
  }

  /** Checks what a member made of an entry that the model has followed. */
  checkWrite(member: NodeId, index: Index, outcome: Applied): void {
    const { write, revision } = this.entries[index]!;
    if (write === undefined) return;
    const { request, response, events } = write;
    const applied = completionOf(outcome.result, outcome.revision);
    // The state machine returns the revoked lease, which the API's response leaves out.
    const completion = request.f === 'leaseRevoke' ? { ...applied, value: {} } : applied;
    this.compare(member, request, 'returns', summaryOf(completion), expectedOf(response, revision));
    const actualEvents = outcome.events.map(changeOf);
    const expectedEvents = events.map(({ type, kv }) => (type === 'put' ? kv : { ...kv, type }));
    this.compare(member, request, 'causes the events', actualEvents, expectedEvents);
  }

  /** Checks a response that a member gave without the log, having applied it up to `index`. */
  checkLocal(
    member: NodeId,
    index: Index,
    request: TxnOperation,
    actual: RecordedCompletion,
  ): void {
    const { revision, compacted } = this.entries[index]!;
    const response = this.newest.asOf(revision, compacted).apply(request);
    this.compare(member, request, 'returns', summaryOf(actual), expectedOf(response, revision));
  }

  private position(): ModelledEntry {
    return { revision: this.newest.revision, compacted: this.newest.compacted };
  }

  private compare(
    member: NodeId,
    request: Write | TxnOperation,
    verb: string,
    actual: unknown,
    expected: unknown,
  ): void {
    if (isSame(actual, expected)) return;
    const lines = [
      `at n${member}, ${JSON.stringify(request)}`,
      `${verb} ${JSON.stringify(actual)}`,
      `but the model has ${JSON.stringify(expected)}`,
    ];
    this.report(this, lines.join('\n'));
  }
}

function summaryOf({ type, value, rev, error }: RecordedCompletion): object {
  return type === 'ok' ? { revision: rev, response: value } : { error };
}

function expectedOf(response: OracleResponse, revision: number): object {
  return response instanceof OracleRejection ? { error: response.message } : { revision, response };
}

function changeOf({ type, kv }: KvEvent): object {
  return type === 'put' ? keyValueOf(kv) : { key: kv.key, value: '', mod: kv.modRevision, type };
}

/** Compares plain data, whatever the order of its fields. */
function isSame(left: unknown, right: unknown): boolean {
  if (typeof left !== 'object' || typeof right !== 'object') return left === right;
  const [a, b] = [left, right] as [Record<string, unknown>, Record<string, unknown>];
  const names = Object.keys(a);
  return names.length === Object.keys(b).length && names.every((name) => isSame(a[name], b[name]));
}
