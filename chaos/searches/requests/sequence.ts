/**
 * Sends one sequence of requests to a store and to a simple model, until a response differs.
 *
 * At the end, all keys are read at every revision, as are the keys of each lease.
 * `exemptions.ts` lists the differences that do not count as a mismatch.
 */
import { quoted } from '../../../models/etcd/etcdDescribe';
import {
  NaiveModel,
  OracleRejection,
  type OracleResponse,
} from '../../../models/oracle/naiveModel';
import { type Failure, type RequestOutcome, isUnsupported } from '../../../src/client';
import { op, type EtcdOutput, type OutputOf } from '../../../src/history';
import { correctOutput, type Correct } from '../../reproduce/correct';
import { describeResponse, mismatchIn } from '../../plans/run/comparison';
import { comparisonNameOf, type ResponseDiff } from './difference';
import { classifyMissed, ignoresCompaction, outdatedKeys } from './probes';
import {
  describeStep,
  hasRestart,
  isModelStep,
  isRead,
  readOwnKeys,
} from '../../plans/draw/sequences';
import type { ModelStep, Sequence } from '../../plans/draw/sequences';
import { NoResponse } from './store';
import type { Trial } from './trial';

type Difference = ResponseDiff | undefined;

export async function runSequence(trial: Trial, steps: Sequence): Promise<Difference> {
  const runner = new ModelRunner(trial);
  return (await runner.runAll(steps)) ?? runner.verifyAll();
}

/** Error codes about the user or the rate limit, not about the request itself. */
const userErrorCodes = ['permissionDenied', 'unauthenticated', 'resourceExhausted'];

class ModelRunner {
  private readonly model = new NaiveModel();
  private readonly grantedLeases = new Set<string>();
  /** The model's response to the last step. */
  private wanted: OracleResponse = {};

  constructor(private readonly trial: Trial) {}

  async runAll(steps: Sequence): Promise<Difference> {
    const isSequential = this.trial.rerun.uncheckedRequests !== undefined;
    let difference: Difference;
    for (let at = 0; at < steps.length && difference === undefined;) {
      const batch = [steps[at++]!];
      // Consecutive reads all see the same state, so they can be sent concurrently.
      while (!isSequential && isRead(batch[0]!) && at < steps.length && isRead(steps[at]!))
        batch.push(steps[at++]!);
      if (batch[0]!.f === 'restart') await this.trial.restart();
      else if (batch.every(isModelStep)) difference = await this.runBatch(batch);
      else throw new Error(`the model does not support ${batch[0]!.f}`);
    }
    return difference;
  }

  /** Verifies all leases, then reads every revision. The oldest may be missing, so it is last. */
  async verifyAll(): Promise<Difference> {
    const { store, seen, sent } = this.trial;
    const { states, current, compacted } = this.model;
    // Read from every member, to detect a member that missed the last write.
    let difference = await this.runAll(store.members.map(() => readOwnKeys));
    for (const id of this.grantedLeases) difference ??= await this.verifyLease(id);
    const { key, value } = readOwnKeys;
    const pastReads = states.map((_, revision) => op.range(key, { ...value, revision }));
    difference ??= await this.runAll(pastReads.slice(1).reverse());
    if (difference !== undefined) return difference;
    seen['keys read'] = current.length;
    if (compacted > 1) seen['keys after compactions'] = current.length;
    if (hasRestart(sent)) seen['keys after restarts'] = current.length;
    return undefined;
  }

  /** Sends one write or several concurrent reads. */
  private async runBatch(steps: readonly ModelStep[]): Promise<Difference> {
    const { trial } = this;
    const exchanges = steps.map(async (step) => {
      const [member, sinceMs] = [trial.nextMember(), performance.now()];
      return { step, member, sinceMs, outcome: await trial.send(step, member) };
    });
    for (const { step, member, sinceMs, outcome } of await Promise.all(exchanges)) {
      trial.record(step, member, step !== steps[0]);
      await trial.assertAlive();
      const difference = await this.check(step, member, outcome);
      if (difference === undefined) continue;
      const place = this.placeOf(member, sinceMs, this.correctOf(step, member));
      return { ...place, ...(await this.classified(difference, step, member, outcome)) };
    }
    return undefined;
  }

  /** Returns what a script must observe in place of the wrong response to this step. */
  private correctOf({ f }: ModelStep, member: number): Correct {
    const { wanted } = this;
    if (wanted instanceof OracleRejection) return { type: 'rejection', texts: [wanted.message] };
    if (f === 'compact' || f.startsWith('lease')) return { type: 'served' };
    const { toStore } = this.trial.sandbox.optionsFor(member).namespace;
    // The sandbox has adopted the store's revisions, which may be the wrong ones.
    const revision = (at: number): number => at - 1 + toStore.revision!(1);
    return correctOutput(wanted as EtcdOutput, { ...toStore, revision }, this.model.revision);
  }

  private placeOf(
    member: number,
    sinceMs: number,
    correct?: Correct,
  ): Pick<ResponseDiff, 'member' | 'offence'> {
    const offence = { sinceMs, untilMs: performance.now(), correct };
    return { member: this.trial.store.members[member], offence };
  }

  private async check(
    step: ModelStep,
    member: number,
    outcome: RequestOutcome<OutputOf>,
  ): Promise<Difference> {
    if (outcome.type !== 'ok') return this.checkFailure(step, outcome);
    const { sandbox, store } = this.trial;
    const isUnset = !store.isOwn && outcome.revision <= 0 && step.f.startsWith('lease');
    const revision = isUnset ? await this.readRevision(member) : outcome.revision;
    const before = this.model.revision;
    const wanted = (this.wanted = this.model.apply(step));
    if (step.f === 'leaseGrant') this.grantedLeases.add(step.value.lease!);
    const wrongData = () =>
      this.compare(step, wanted, sandbox.unmapRevisions(outcome.value, member));
    const wrongRevision = this.checkRevision(revision, this.model.revision > before, member);
    // For a read, wrong data matters more than a wrong header revision.
    if (this.model.revision === before) return wrongData() ?? wrongRevision;
    sandbox.recordWrite(revision, member);
    return wrongRevision ?? wrongData();
  }

  /** Derives the revision of a lease response that has none. */
  private async readRevision(member: number): Promise<number> {
    const { value, revision } = await this.trial.read(readOwnKeys, member);
    const newestMod = Math.max(0, ...value.kvs.map(({ mod }) => mod));
    return newestMod > this.trial.sandbox.newestRevision(member) ? newestMod : revision;
  }

  private async verifyLease(id: string): Promise<Difference> {
    const sinceMs = performance.now();
    const exists = this.model.leases.has(id);
    const step = { f: 'leaseTimeToLive', value: { lease: id, keys: true } } as const;
    const outcome = await this.trial.send(step, 0);
    const expected = describeLease(exists, this.model.leaseKeys(id));
    let actual: string;
    if (outcome.type === 'ok') {
      const { ttlSeconds, grantedTtlSeconds = 0, keys = [] } = outcome.value;
      actual = describeLease(ttlSeconds >= 0, keys);
      // A paused leader may report a negative TTL and revoke the lease at any moment, so skip it.
      if (actual === expected || (ttlSeconds < 0 && grantedTtlSeconds > 0)) return undefined;
    } else {
      const isGone = outcome.code === 'notFound' && !exists;
      if (isGone || isUnsupported(outcome) || this.isIndeterminate(outcome)) return undefined;
      actual = describeResponse(new OracleRejection(outcome.code, outcome.error));
    }
    this.trial.record(step, 0);
    const isRejected = outcome.type !== 'ok';
    const wrong = isRejected ? 'refused' : 'lease';
    return { expected, actual, wrong, isRejected, ...this.placeOf(0, sinceMs) };
  }

  /** Whether a failure says nothing about the request. `unavailable` never does. */
  private isIndeterminate({ type, code }: Failure): boolean {
    const isThrottled = !this.trial.store.isOwn && userErrorCodes.includes(code);
    return type === 'info' || code === 'unavailable' || isThrottled;
  }

  private checkFailure(step: ModelStep, failure: Failure): Difference {
    const { trial } = this;
    if (isUnsupported(failure)) {
      trial.unsupported.push(`${describeStep(step)}: ${failure.error}`);
      return trial.dropLast();
    }
    if (this.isIndeterminate(failure)) throw NoResponse.of(failure);
    const isCompacted = failure.reason === 'compacted';
    if (this.isLeftOut('refused') || (isCompacted && !trial.store.isOwn)) return trial.dropLast();
    const received = new OracleRejection(failure.code, failure.error);
    const wanted = (this.wanted = this.model.apply(step));
    // The previous request sequence may have compacted the revision at which this one starts.
    const isRight = isCompacted && step.f === 'compact' && step.value.revision === 1;
    return this.compare(step, isRight ? received : wanted, received);
  }

  /** Checks the header revision: a write must add exactly one revision, and a read none. */
  private checkRevision(revision: number, hasWritten: boolean, member: number): Difference {
    const newest = this.trial.sandbox.newestRevision(member);
    const excess = revision - newest - Number(hasWritten);
    if (this.trial.store.isOwn ? excess === 0 : excess >= 0) return undefined;
    if (this.isLeftOut('revision') && (!hasWritten || excess > 0)) return undefined;
    return {
      expected: `revision ${this.model.revision}`,
      actual: revision === 0 ? 'no revision' : `revision ${this.model.revision + excess}`,
      wrong: 'revision',
      shows: revision === 0 ? 'headers' : revision < newest ? 'revisionsBack' : 'counting',
    };
  }

  private compare(step: ModelStep, wanted: OracleResponse, received: OracleResponse): Difference {
    const wrong = mismatchIn(step, wanted, received, this.trial.leftOut);
    const actual = describeResponse(received);
    if (wrong === undefined || this.isLeftOut(wrong)) return this.trial.recordResponse(actual);
    const shows = wrong === 'version' ? 'versions' : undefined;
    const isRejected = received instanceof OracleRejection;
    return { expected: describeResponse(wanted), actual, wrong, field: wrong, shows, isRejected };
  }

  private isLeftOut(wrong: string): boolean {
    return this.trial.leftOut.has(comparisonNameOf(this.trial.sent, wrong));
  }

  /** Sends further requests if the wrong response alone does not show the kind of defect. */
  private async classified(
    difference: ResponseDiff,
    step: ModelStep,
    member: number,
    outcome: RequestOutcome<OutputOf>,
  ): Promise<ResponseDiff> {
    const { trial, model } = this;
    const { field, wrong } = difference;
    const involvesCompaction = step.f === 'compact' || (field === 'served' && model.compacted > 0);
    if (involvesCompaction && (await ignoresCompaction(trial)))
      return { ...difference, wrong: 'compaction', shows: 'compactionIgnored' };
    if (step.f !== 'range') return difference;
    // Report the initial revision separately: many stores can read every revision but that one.
    if (step.value.revision === 1) return { ...difference, wrong: `${wrong} at the beginning` };
    const isPlain = Object.keys(step.value).every((option) => option === 'end');
    if (!isPlain || !field || outcome.type !== 'ok' || !('kvs' in outcome.value)) return difference;
    const missed = outdatedKeys(model, step, outcome.value.kvs);
    if (missed.size === 0) return difference;
    return { ...difference, shows: await classifyMissed(trial, member, step, missed) };
  }
}

function describeLease(exists: boolean, keys: readonly string[]): string {
  const names = keys.toSorted().map((key) => quoted(key));
  return exists ? `its keys are ${names.join(', ') || 'none'}` : 'no such lease';
}
