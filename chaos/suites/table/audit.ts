/**
 * Compares the responses and events of a row with the model, whatever the row itself asserts.
 *
 * The model holds only the row's keys, and numbers only their changes. Other rows move the store's
 * revision too, so each revision of the model is mapped to the one that the store gave that write.
 */
import { NaiveModel, OracleRejection, type OracleEvent } from '../../../models/oracle/naiveModel';
import type { Failure, OperationRequest, RequestOutcome } from '../../../src/etcd/client';
import type { RequestObserver } from '../../../src/etcd/client/observers';
import {
  covers,
  executedBy,
  leavesOf,
  mapFields,
  rangeOptionsOfType,
  type EtcdOutput,
  type EtcdRequest,
  type OutputOf,
  type RangeInput,
  type TxnOperation,
} from '../../../src/history';
import { differencesIn } from '../../plans/execute/checking/comparison';
import { asKubernetesReads } from '../../plans/execute/checking/responses';
import { LASTING_SECONDS_MIN } from '../../cluster/targets/flaws';
import type { Request } from '../../plans/format/plan';
import { correctEvents, correctOutput } from '../../stage/script/correct';
import { isRejection } from './assertions';
import { describeEvents, describeOutputs, summaryOf } from './auditText';
import {
  mismatchesOfWatch,
  mismatchOf,
  type Evidence,
  type Mismatch,
  type SeenWatch,
} from './mismatches';

interface Exchange {
  readonly request: EtcdRequest;
  readonly outcome: RequestOutcome<unknown>;
  readonly sentMs: number;
  readonly isAtFollower: boolean;
}

/** A request with the revisions of the model. */
export interface AuditedStep {
  readonly request: Request;
  readonly isAtFollower: boolean;
}

type Seen = Omit<Evidence, 'sentMs' | 'stepCount'>;
type Served = RequestOutcome<EtcdOutput> & { readonly type: 'ok' };

const AUDITED = /^(?:range|rangeStream|put|delete|txn|leaseGrant|leaseRevoke)$/;

export class Audit {
  readonly watches: SeenWatch[] = [];
  readonly requests: EtcdRequest[] = [];
  /** The requests, watches and compactions, in the order in which the model has taken them. */
  readonly steps: AuditedStep[] = [];
  /** The requests that only one of the store and the model rejects. The row decides about those. */
  readonly disputes: Mismatch[] = [];
  /** The endpoint of the member that leads. */
  leader = 0;
  /** The requests that the row is about, as opposed to those that prepare or read its keys. */
  readonly asked = new WeakSet<EtcdRequest>();
  /** Whether the events of deletions are left out. */
  ignoresDeletions = false;
  private readonly found: Mismatch[] = [];
  private readonly model = new NaiveModel();
  /** The store's revision for each one of the model. */
  private readonly revisions = [0, 0];
  private readonly shortLeases = new Set<string>();
  /** The keys that a lease deletes, at a revision that no response names. */
  private readonly expiring = new Set<string>();
  private readonly overlapping: Exchange[] = [];
  private pendingCount = 0;
  /** Set once the store's state no longer follows from the requests. */
  private hasDiverged = false;

  constructor(
    /** The prefix of the keys that only this row writes. */
    private readonly root: string,
    private readonly isKubernetes: boolean,
    /** The prefix that messages leave out. */
    private readonly prefix = root,
  ) {}

  readonly observer: RequestObserver = (request, endpoint = this.leader) => {
    const [sentMs, isAtFollower] = [performance.now(), endpoint !== this.leader];
    if (request.f === 'compact') this.addStep(request as Request, isAtFollower);
    if (!this.isAudited(request)) return () => undefined;
    this.pendingCount += 1;
    this.requests.push(request);
    return (_, outcome) => {
      this.overlapping.push({ request, outcome, sentMs, isAtFollower });
      if (--this.pendingCount > 0) return;
      // Overlapping requests claim their order by their revisions.
      const ordered = this.overlapping.splice(0).sort((a, b) => positionOf(a) - positionOf(b));
      for (const exchange of ordered) if (!this.hasDiverged) this.apply(exchange);
    };
  };

  /** The store's revision of the row's last write; 0 before the first. */
  get latest(): number {
    return this.revisions.at(-1)!;
  }

  /** Returns the store's revision for one of the model, unless that is still in the future. */
  revisionInStore(at: number): number | undefined {
    const { revisions } = this;
    if (at > 1) return revisions[at] ?? (at === revisions.length ? this.latest + 1 : undefined);
    return at < 1 ? at : Math.max(1, (revisions[2] ?? 0) - 1);
  }

  addWatch(watch: SeenWatch, endpoint = this.leader): void {
    const { key, revision, ...options } = watch.request;
    // The revision of a watch is a lower bound, which excludes the write before it.
    const start = revision && { revision: this.revisionInModel(revision - 1) + 1 };
    const request = { f: 'watch', key, value: { ...options, ...start } } as const;
    this.watches.push(watch);
    this.steps.push({ request, isAtFollower: endpoint !== this.leader });
  }

  get mismatches(): readonly Mismatch[] {
    if (this.hasDiverged || this.pendingCount > 0) return this.found;
    const watches = this.watches.filter(({ request }) => !this.coversExpiring(request));
    return [...this.found, ...watches.flatMap((watch) => this.mismatchesOf(watch))];
  }

  private mismatchesOf(watch: SeenWatch): readonly Mismatch[] {
    const { isKubernetes, prefix } = this;
    const { request, next, sentMs } = watch;
    const due = this.eventsFor(watch).map((one) =>
      request.prevKv ? one : { ...one, prevKv: undefined },
    );
    const [actual, expected] = [watch.events, due].map((all) => describeEvents(all, prefix));
    const correct = correctEvents(due, request.revision ?? next, {});
    const evidence = { stepCount: this.steps.length, sentMs, correct };
    return mismatchesOfWatch(watch, due, { isKubernetes, prefix }).map((one) => ({
      ...one,
      evidence: { ...evidence, actual: actual!, expected: expected! },
    }));
  }

  /** Returns the events that a watch must get for the writes so far. */
  eventsFor({ request, events, next }: SeenWatch): readonly OracleEvent[] {
    // A watch without a start revision may begin a little in the past.
    const { revision = Math.min(next, events[0]?.kv.mod || next), filters = [] } = request;
    return this.model.events
      .flat()
      .map((event) => this.toStore(event))
      .filter(({ kv }) => kv.mod >= revision && covers(request, kv.key))
      .filter(({ type }) => !filters.includes(`no${type}`))
      .filter(({ type }) => type === 'put' || !this.ignoresDeletions);
  }

  private isAudited(request: OperationRequest): request is EtcdRequest {
    if (!AUDITED.test(request.f)) return false;
    return spansOf(request as EtcdRequest).every(({ key, end = key }) =>
      [key, end].every((bound) => bound.startsWith(this.root)),
    );
  }

  private coversExpiring(span: Parameters<typeof covers>[0]): boolean {
    return [...this.expiring].some((key) => covers(span, key));
  }

  private toStore<Shape extends object>(shape: Shape): Shape {
    return mapFields(shape, { revision: (at) => this.revisions[at]! });
  }

  /** A revision between two writes of the row has the state of the earlier one. */
  private revisionInModel(at: number): number {
    return at < 0 ? at : this.revisions.findLastIndex((one) => one <= at);
  }

  private addStep(request: Request, isAtFollower: boolean): void {
    const planned = { ...this.toModel(request as EtcdRequest), f: request.f } as Request;
    this.steps.push({ request: planned, isAtFollower });
  }

  private toModel(request: EtcdRequest): TxnOperation {
    const revision = (at: number): number => this.revisionInModel(at);
    const mapped = mapFields(request, { revision });
    // As a lower bound, however, it excludes that write.
    for (const [i, { value }] of leavesOf(request).entries())
      for (const field of rangeOptionsOfType('lowerBound')) {
        const bound = (value as RangeInput)[field] as number | undefined;
        if (bound) Object.assign(leavesOf(mapped)[i]!.value, { [field]: revision(bound - 1) + 1 });
      }
    return (mapped.f === 'rangeStream' ? { ...mapped, f: 'range' } : mapped) as TxnOperation;
  }

  private apply(exchange: Exchange): void {
    const { request, outcome, isAtFollower } = exchange;
    const granted =
      outcome.type === 'ok' && request.f === 'leaseGrant' && (outcome.value as object);
    this.addStep(granted ? ({ ...request, value: granted } as Request) : request, isAtFollower);
    // A row decides itself whether a request may be rejected.
    if (outcome.type !== 'ok') {
      this.hasDiverged = !isRejection(outcome);
      if (!this.hasDiverged) this.noteRejection(exchange, outcome);
    } else if (request.f === 'leaseGrant') {
      const { lease, ttlSeconds } = outcome.value as OutputOf<'leaseGrant'>;
      this.model.leases.add(lease);
      if (ttlSeconds < LASTING_SECONDS_MIN) this.shortLeases.add(lease);
    } else if (request.f === 'leaseRevoke')
      for (const key of this.model.leaseKeys(request.value.lease)) this.expiring.add(key);
    else if (request.f !== 'range' || !request.value.serializable)
      this.compare(exchange, outcome as Served);
  }

  /** The model follows no compaction, so after one it cannot say that a request is valid. */
  private noteRejection(exchange: Exchange, { code, error }: Failure): void {
    const { request } = exchange;
    const hasCompacted = this.steps.some((step) => step.request.f === 'compact');
    if (hasCompacted || request.f.startsWith('lease') || this.isAhead(request)) return;
    if (this.model.copy().apply(this.toModel(request)) instanceof OracleRejection) return;
    const texts = { actual: `rejected (${code}: ${error})`, expected: 'a response' };
    this.dispute(exchange, 'rejected', { ...texts, error: code, correct: { type: 'served' } });
  }

  private isAhead(request: EtcdRequest): boolean {
    return leavesOf(request).some(
      ({ value }) => ((value as RangeInput).revision ?? 0) > this.latest,
    );
  }

  private dispute({ request, sentMs }: Exchange, field: string, seen: Seen): void {
    const evidence = { ...seen, sentMs, stepCount: this.steps.length };
    this.disputes.push({ ...mismatchOf(request, field), evidence });
  }

  private compare(exchange: Exchange, { value: actual, revision }: Served): void {
    const { model, revisions, latest } = this;
    const { request } = exchange;
    const response = model.apply(this.toModel(request), { claimed: actual });
    this.hasDiverged = response instanceof OracleRejection;
    if (response instanceof OracleRejection) {
      const correct = { type: 'rejection', texts: [response.message] } as const;
      const texts = { actual: 'served', expected: `rejected (${response.message})` };
      this.dispute(exchange, 'ignored-validity', { ...texts, correct });
    }
    const hasWritten = model.revision === revisions.length;
    if (hasWritten) revisions.push(revision);
    for (const lease of this.shortLeases)
      for (const key of model.leaseKeys(lease)) this.expiring.add(key);
    if (this.hasDiverged || spansOf(request).some((span) => this.coversExpiring(span))) return;

    const due = this.toStore(response as EtcdOutput);
    const [got, wanted] = [actual, due].map((output) =>
      this.isKubernetes ? asKubernetesReads(request, output) : output,
    ) as [EtcdOutput, EtcdOutput];
    const fields = differencesIn(request, wanted, got).map((one) => one.replace('wrong-', ''));
    const { revision: least = latest, countOnly } = request.value as RangeInput;
    // Kubernetes reads only the count of such a range.
    const isRead = 'kvs' in actual && !(this.isKubernetes && countOnly);
    if (hasWritten ? revision <= latest : isRead && revision < least) fields.push('revision');
    if (fields.length > 0)
      this.report(request, fields, [got, wanted], {
        stepCount: this.steps.length,
        sentMs: exchange.sentMs,
        ...describeOutputs({ actual, due, revision, fields }),
        correct: correctOutput(due, {}),
        hadToSucceed: 'succeeded' in due && due.succeeded,
      });
    this.hasDiverged = fields.includes('succeeded') && hasComparison(request);
  }

  private report(
    request: EtcdRequest,
    fields: readonly string[],
    outputs: readonly EtcdOutput[],
    evidence: Evidence,
  ): void {
    const [got, wanted] = outputs.map((output) => summaryOf(output, this.prefix));
    const detail = got === wanted ? '' : `: got ${got}; expected ${wanted}`;
    const key = spansOf(request)[0]?.key.replace(this.prefix, '') ?? '';
    // The other fields of a wrong set of keys show nothing more.
    const hasOtherKeys = ['kvs', 'key', 'value'].some((field) => fields.includes(field));
    const options = { isAsked: this.asked.has(request), detail };
    for (const field of hasOtherKeys ? ['kvs'] : new Set(fields)) {
      const mismatch = mismatchOf({ ...request, key }, field.replace('prevKvs', 'prevKv'), options);
      this.found.push({ ...mismatch, evidence });
    }
  }
}

function hasComparison(request: EtcdRequest): boolean {
  return request.f === 'txn' && request.value.compare.length > 0;
}

export function spansOf(request: Request): readonly { key: string; end?: string }[] {
  if (request.f === 'watch') return [{ key: request.key, ...request.value }];
  return leavesOf(request as EtcdRequest).flatMap((leaf) =>
    'key' in leaf ? { key: leaf.key, ...('end' in leaf.value && { end: leaf.value.end }) } : [],
  );
}

/** A write comes before the reads that have its revision. */
function positionOf({ request: { f, value }, outcome }: Exchange): number {
  if (outcome.type !== 'ok') return 0;
  const executed = executedBy({ f, key: undefined, input: value, output: outcome.value });
  if (executed.some((one) => one.f !== 'range')) return outcome.revision;
  // Not every store gives a failed comparison a revision, and it loses to some write.
  return f === 'txn' ? Number.MAX_SAFE_INTEGER : outcome.revision + 0.5;
}
