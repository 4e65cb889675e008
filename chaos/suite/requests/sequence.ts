/**
 * Sends one sequence of requests to a store and to a simple model, until a response differs.
 *
 * Each request goes to the next member, so all members must respond alike. At the end, all keys are
 * read at the current and at every past revision, as are the keys of each lease.
 *
 * `exemptions.ts` lists the differences that do not count as a mismatch.
 */
import { quoted } from '../../../models/etcd/etcdDescribe';
import {
  NaiveModel,
  OracleRejection,
  type OracleResponse,
} from '../../../models/oracle/naiveModel';
import { type Failure, type Ok, type RequestOutcome, isUnsupported } from '../../../src/client';
import { op, type OutputOf } from '../../../src/history';
import { describeResponse, mismatchIn } from './comparison';
import {
  comparisonNameOf,
  type ResponseDiff,
  type SkippedComparisons,
  type SequenceResult,
} from './difference';
import type { Sandbox } from './sandbox';
import {
  classifyMissed,
  ignoresCompaction,
  isPlainRead,
  findingKindFor,
  outdatedKeys,
  valueIn,
} from './probes';
import {
  describeStep,
  readOwnKeys,
  isModelStep,
  isRead,
  type ModelStep,
  type SequenceStep,
} from './steps';
import { SequenceLog, type SearchedStore } from './store';

export async function runSequence(
  store: SearchedStore,
  sandbox: Sandbox,
  steps: readonly SequenceStep[],
  leftOut: SkippedComparisons = new Set(),
): Promise<SequenceResult> {
  const runner = new ModelRunner(store, sandbox, leftOut);
  if (await runner.runAll(steps)) await runner.verifyAll();
  await runner.probe();
  return runner.result;
}

/** Error codes about the user or the rate limit, not about the request itself. */
const userErrorCodes: ReadonlySet<string> = new Set([
  'permissionDenied',
  'unauthenticated',
  'resourceExhausted',
]);

class ModelRunner {
  private readonly model = new NaiveModel();
  private readonly log: SequenceLog;
  private readonly unsupported: string[] = [];
  private readonly grantedLeases = new Set<string>();
  private difference: ResponseDiff | undefined;
  /** Index of the member that received the most recent request. */
  private member = 0;
  private wrongResponse: OracleResponse | undefined;
  /** When the most recent requests were sent. */
  private sentMs = 0;
  private asked = 0;
  private keys = 0;

  constructor(
    private readonly store: SearchedStore,
    private readonly sandbox: Sandbox,
    private readonly leftOut: SkippedComparisons,
  ) {
    this.log = new SequenceLog(store, sandbox);
  }

  get result(): SequenceResult {
    const { difference, unsupported, keys } = this;
    const answered = this.asked - unsupported.length;
    const isRestarted = this.log.sent.some(({ f }) => f === 'restart');
    const seen = {
      'keys read': keys,
      'keys after compactions': this.model.compacted > 1 ? keys : 0,
      'keys after restarts': isRestarted ? keys : 0,
    };
    return { answered, unsupported, seen, ...(difference === undefined ? {} : { difference }) };
  }

  /** Runs the steps, and returns whether every response matched the model. */
  async runAll(steps: readonly SequenceStep[]): Promise<boolean> {
    const isSequential = this.store.areMembersAlive !== undefined;
    for (let at = 0; at < steps.length;) {
      // Consecutive reads all see the same state, so they can be sent concurrently.
      let end = at + 1;
      while (!isSequential && isRead(steps[at]!) && end < steps.length && isRead(steps[end]!)) {
        end += 1;
      }
      if (!(await this.runBatch(steps.slice(at, end)))) return false;
      at = end;
    }
    return true;
  }

  /** Sends one write or several concurrent reads, and returns whether the responses matched. */
  private async runBatch(steps: readonly SequenceStep[]): Promise<boolean> {
    const { client, members } = this.store;
    const [first] = steps;
    this.sentMs = performance.now();
    if (first?.f === 'restart') return this.log.restart().then(() => true);
    const asked = steps.map((step) => ({ step, member: this.asked++ % members.length }));
    const outcomes = await Promise.all(
      asked.map(({ step, member }) =>
        client.send(step as ModelStep, this.sandbox.optionsFor(member)),
      ),
    );
    await this.assertAlive(first!, asked[0]!.member);
    for (const [i, { step, member }] of asked.entries()) {
      if (!this.check(step, member, await this.withRevision(step, member, outcomes[i]!)))
        return false;
    }
    return true;
  }

  /** Throws if a member has crashed, which can happen just after it responds. */
  private async assertAlive(step: SequenceStep, member: number): Promise<void> {
    if ((await this.store.areMembersAlive?.()) ?? true) return;
    this.record(step, member);
    throw this.log.noResponse('a member crashed');
  }

  private record(step: SequenceStep, member: number): void {
    this.log.record(step, member);
    this.member = member;
  }

  /** If a lease response has no revision, derives the revision from a follow-up read. */
  private async withRevision(
    step: SequenceStep,
    member: number,
    outcome: RequestOutcome<OutputOf>,
  ): Promise<RequestOutcome<OutputOf>> {
    const { isOwn, client } = this.store;
    if (isOwn || outcome.type !== 'ok' || outcome.revision > 0 || !isLeaseRequest(step))
      return outcome;
    const read = await client.send(readOwnKeys, this.sandbox.optionsFor(member));
    if (read.type !== 'ok') throw this.log.noResponse(`${read.code}: ${read.error}`);
    const { kvs } = read.value;
    const newestMod = Math.max(0, ...kvs.map(({ mod }) => mod));
    const isNew = newestMod > this.sandbox.newestRevision(member);
    return { ...outcome, revision: isNew ? newestMod : read.revision };
  }

  private check(step: SequenceStep, member: number, outcome: RequestOutcome<OutputOf>): boolean {
    this.record(step, member);
    if (outcome.type !== 'ok') return this.checkFailure(step, outcome);
    const before = this.model.revision;
    const wanted = this.applyToModel(step);
    const hasWritten = this.model.revision > before;
    if (step.f === 'leaseGrant') this.grantedLeases.add(step.value.lease!);
    // For a read, check the data first: wrong data matters more than a wrong header revision.
    if (!hasWritten) {
      const isRight = this.compare(
        step,
        wanted,
        this.sandbox.unmapRevisions(outcome.value, member),
      );
      return isRight && this.isRevisionRight(outcome, hasWritten, member);
    }
    if (!this.isRevisionRight(outcome, hasWritten, member)) return false;
    this.sandbox.recordWrite(outcome.revision, member);
    return this.compare(step, wanted, this.sandbox.unmapRevisions(outcome.value, member));
  }

  /** Verifies all leases, then reads every revision. The oldest may be missing, so it is last. */
  async verifyAll(): Promise<void> {
    // Read from every member, to detect a member that missed the last write.
    const reads = this.store.members.map(() => readOwnKeys);
    if (!(await this.runAll(reads))) return;
    for (const id of this.grantedLeases) if (!(await this.verifyLease(id))) return;
    const pastReads = this.model.states.map((_, revision): SequenceStep => {
      return op.range(readOwnKeys.key, { ...readOwnKeys.value, revision });
    });
    if (!(await this.runAll(pastReads.slice(1).reverse()))) return;
    this.keys = this.model.current.length;
  }

  private async verifyLease(id: string): Promise<boolean> {
    this.sentMs = performance.now();
    const exists = this.model.leases.has(id);
    const step = { f: 'leaseTimeToLive', value: { lease: id, keys: true } } as const;
    const outcome = await this.store.client.send(step, this.sandbox.optionsFor(0));
    if (outcome.type !== 'ok') {
      const isGone = outcome.code === 'notFound' && !exists;
      if (isGone || isUnsupported(outcome) || this.isIndeterminate(outcome)) return true;
      this.record(step, 0);
      const wanted = exists ? 'its TTL and its keys' : 'no such lease';
      const actual = describeResponse(new OracleRejection(outcome.code, outcome.error));
      return this.recordMismatch(wanted, actual, 'refused', { isRejected: true });
    }
    // A paused leader may report a negative TTL and revoke the lease at any moment, so skip it.
    if (outcome.value.ttlSeconds < 0 && outcome.value.grantedTtlSeconds! > 0) return true;
    const { keys = [] } = outcome.value;
    const received = outcome.value.ttlSeconds < 0 ? 'no such lease' : `its keys are ${list(keys)}`;
    const wanted = exists ? `its keys are ${list(this.model.leaseKeys(id))}` : 'no such lease';
    if (received === wanted) return true;
    this.record(step, 0);
    return this.recordMismatch(wanted, received, 'lease');
  }

  /** Whether a failure says nothing about the request. `unavailable` never does. */
  private isIndeterminate({ type, code }: Failure): boolean {
    const isThrottled = !this.store.isOwn && userErrorCodes.has(code);
    return type === 'info' || code === 'unavailable' || isThrottled;
  }

  private checkFailure(step: SequenceStep, failure: Failure): boolean {
    const { code, error } = failure;
    if (isUnsupported(failure)) {
      this.log.dropLast();
      this.unsupported.push(`${describeStep(step)}: ${error}`);
      return true;
    }
    if (this.isIndeterminate(failure)) throw this.log.noResponse(`${code}: ${error}`);
    if (this.isLeftOut('refused') || (!this.store.isOwn && failure.reason === 'compacted')) {
      this.log.dropLast();
      return true;
    }
    const received = new OracleRejection(code, error);
    const wanted = this.applyToModel(step);
    // The previous request sequence may have compacted the revision at which this one starts.
    const compactsFirstRevision = step.f === 'compact' && step.value.revision === 1;
    const isRight = compactsFirstRevision && failure.reason === 'compacted';
    return this.compare(step, isRight ? received : wanted, received);
  }

  private applyToModel(step: SequenceStep): OracleResponse {
    if (!isModelStep(step)) throw new Error(`the model does not support ${step.f}`);
    return this.model.apply(step);
  }

  /** Checks the header revision: a write must add exactly one revision, and a read none. */
  private isRevisionRight({ revision }: Ok<unknown>, hasWritten: boolean, member: number): boolean {
    const expected = this.sandbox.newestRevision(member) + (hasWritten ? 1 : 0);
    if (this.store.isOwn ? revision === expected : revision >= expected) return true;
    if (this.isLeftOut('revision') && (!hasWritten || revision > expected)) return true;
    const wanted = this.model.revision;
    const kind = revision < this.sandbox.newestRevision(member) ? 'revisionsBack' : 'counting';
    const actual = revision === 0 ? 'no revision' : `revision ${wanted + revision - expected}`;
    const shows = revision === 0 ? 'headers' : kind;
    return this.recordMismatch(`revision ${wanted}`, actual, 'revision', { shows });
  }

  private compare(step: SequenceStep, wanted: OracleResponse, received: OracleResponse): boolean {
    const wrong = mismatchIn(step, wanted, received, this.leftOut);
    if (wrong !== undefined && !this.isLeftOut(wrong)) {
      this.wrongResponse = received;
      return this.recordMismatch(describeResponse(wanted), describeResponse(received), wrong, {
        field: wrong,
        shows: wrong === 'version' ? 'versions' : undefined,
        isRejected: received instanceof OracleRejection,
      });
    }
    this.log.recordResponse(describeResponse(received));
    return true;
  }

  private isLeftOut(wrong: string): boolean {
    return this.leftOut.has(comparisonNameOf(this.log.sent, wrong));
  }

  private recordMismatch(
    expected: string,
    actual: string,
    field: string,
    details: Pick<ResponseDiff, 'field' | 'shows' | 'isRejected'> = {},
  ): false {
    const last = this.log.sent.at(-1);
    // Report the initial revision separately: many stores can read every revision but that one.
    const isOldest = last?.f === 'range' && last.value.revision === 1;
    const wrong = isOldest ? `${field} at the beginning` : field;
    const { lines, sent } = this.log;
    const member = this.store.members[this.member];
    const offence = { sinceMs: this.sentMs, untilMs: performance.now() };
    this.difference = { lines, expected, actual, wrong, sent, member, offence, ...details };
    return false;
  }

  /** Sends further requests if the wrong response alone does not show the kind of defect. */
  async probe(): Promise<void> {
    const { difference, store, sandbox, model, member, wrongResponse } = this;
    if (difference === undefined) return;
    const last = this.log.sent.at(-1)!;
    const involvesCompaction =
      last.f === 'compact' || (difference.field === 'served' && model.compacted > 0);
    if (involvesCompaction && (await ignoresCompaction(store, sandbox))) {
      this.difference = { ...difference, wrong: 'compaction', shows: 'compactionIgnored' };
      return;
    }
    if (!isPlainRead(last) || wrongResponse === undefined || !('kvs' in wrongResponse)) return;
    const outdated = outdatedKeys(model, last, wrongResponse.kvs);
    if (outdated.length === 0) return;
    const values = new Map(outdated.map((key) => [key, valueIn(model.current, key)]));
    const missedWriteKind = await classifyMissed(store, sandbox, { member, read: last, values });
    const isRestarted = this.log.sent.some(({ f }) => f === 'restart');
    this.difference = { ...difference, shows: findingKindFor(missedWriteKind, isRestarted) };
  }
}

function isLeaseRequest({ f }: SequenceStep): boolean {
  return f === 'leaseGrant' || f === 'leaseRevoke';
}

function list(keys: readonly string[]): string {
  return keys.length === 0
    ? 'none'
    : [...keys]
        .sort()
        .map((key) => quoted(key))
        .join(', ');
}
