/**
 * Compares the responses and events of a row with the model, whatever the row itself asserts.
 *
 * The model holds only the row's keys, and numbers only their changes. Other rows move the store's
 * revision too, so each revision of the model is mapped to the one that the store gave that write.
 */
import { NaiveModel, OracleRejection, type OracleEvent } from '../../../models/oracle/naiveModel';
import { shortened } from '../../../src/base/helpers/words';
import type { OperationRequest, RequestOutcome } from '../../../src/etcd/client';
import type { RequestObserver } from '../../../src/etcd/client/observers';
import {
  covers,
  executedBy,
  kvsOf,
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
import { isRejection } from './assertions';
import { mismatchesOfWatch, mismatchOf, type Mismatch, type SeenWatch } from './mismatches';

interface Exchange {
  readonly request: EtcdRequest;
  readonly outcome: RequestOutcome<unknown>;
}

type Served = RequestOutcome<EtcdOutput> & { readonly type: 'ok' };

const AUDITED = /^(?:range|rangeStream|put|delete|txn|leaseGrant|leaseRevoke)$/;
const TEXT_LENGTH_MAX = 120;

export class Audit {
  readonly watches: SeenWatch[] = [];
  readonly requests: EtcdRequest[] = [];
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

  readonly observer: RequestObserver = (request) => {
    if (!this.isAudited(request)) return () => undefined;
    this.pendingCount += 1;
    this.requests.push(request);
    return (_, outcome) => {
      this.overlapping.push({ request, outcome });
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

  get mismatches(): readonly Mismatch[] {
    if (this.hasDiverged || this.pendingCount > 0) return this.found;
    const style = { isKubernetes: this.isKubernetes, prefix: this.prefix };
    const ofWatches = this.watches
      .filter(({ request }) => !this.coversExpiring(request))
      .flatMap((watch) => mismatchesOfWatch(watch, this.eventsFor(watch), style));
    return [...this.found, ...ofWatches];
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
  private toModel(request: EtcdRequest): TxnOperation {
    const revision = (at: number): number =>
      at < 0 ? at : this.revisions.findLastIndex((one) => one <= at);
    const mapped = mapFields(request, { revision });
    // As a lower bound, however, it excludes that write.
    for (const [i, { value }] of leavesOf(request).entries())
      for (const field of rangeOptionsOfType('lowerBound')) {
        const bound = (value as RangeInput)[field] as number | undefined;
        if (bound) Object.assign(leavesOf(mapped)[i]!.value, { [field]: revision(bound - 1) + 1 });
      }
    return (mapped.f === 'rangeStream' ? { ...mapped, f: 'range' } : mapped) as TxnOperation;
  }

  private apply({ request, outcome }: Exchange): void {
    // A row decides itself whether a request may be rejected.
    if (outcome.type !== 'ok') this.hasDiverged = !isRejection(outcome);
    else if (request.f === 'leaseGrant') {
      const { lease, ttlSeconds } = outcome.value as OutputOf<'leaseGrant'>;
      this.model.leases.add(lease);
      if (ttlSeconds < LASTING_SECONDS_MIN) this.shortLeases.add(lease);
    } else if (request.f === 'leaseRevoke')
      for (const key of this.model.leaseKeys(request.value.lease)) this.expiring.add(key);
    else if (request.f !== 'range' || !request.value.serializable)
      this.compare(request, outcome as Served);
  }

  private compare(request: EtcdRequest, { value: actual, revision }: Served): void {
    const { model, revisions, latest } = this;
    const response = model.apply(this.toModel(request), { claimed: actual });
    this.hasDiverged = response instanceof OracleRejection;
    const hasWritten = model.revision === revisions.length;
    if (hasWritten) revisions.push(revision);
    for (const lease of this.shortLeases)
      for (const key of model.leaseKeys(lease)) this.expiring.add(key);
    if (this.hasDiverged || spansOf(request).some((span) => this.coversExpiring(span))) return;

    const [got, wanted] = [actual, this.toStore(response as EtcdOutput)].map((output) =>
      this.isKubernetes ? asKubernetesReads(request, output) : output,
    ) as [EtcdOutput, EtcdOutput];
    const fields = differencesIn(request, wanted, got).map((one) => one.replace('wrong-', ''));
    const { revision: least = latest, countOnly } = request.value as RangeInput;
    // Kubernetes reads only the count of such a range.
    const isRead = 'kvs' in actual && !(this.isKubernetes && countOnly);
    if (hasWritten ? revision <= latest : isRead && revision < least) fields.push('revision');
    this.report(request, fields, [got, wanted]);
    this.hasDiverged = fields.includes('succeeded') && hasComparison(request);
  }

  private report(request: EtcdRequest, fields: string[], outputs: readonly EtcdOutput[]): void {
    const [got, wanted] = outputs.map((output) => summaryOf(output, this.prefix));
    const detail = got === wanted ? '' : `: got ${got}; expected ${wanted}`;
    const key = spansOf(request)[0]?.key.replace(this.prefix, '') ?? '';
    // The other fields of a wrong set of keys show nothing more.
    const hasOtherKeys = ['kvs', 'key', 'value'].some((field) => fields.includes(field));
    const options = { isAsked: this.asked.has(request), detail };
    for (const field of hasOtherKeys ? ['kvs'] : new Set(fields))
      this.found.push(mismatchOf({ ...request, key }, field.replace('prevKvs', 'prevKv'), options));
  }
}

function hasComparison(request: EtcdRequest): boolean {
  return request.f === 'txn' && request.value.compare.length > 0;
}

function spansOf(request: EtcdRequest): readonly { key: string; end?: string }[] {
  return leavesOf(request).flatMap((leaf) =>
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

/** Leaves out revisions and leases, which would change with each table. */
function summaryOf(output: EtcdOutput, prefix: string): string {
  const pairs = kvsOf(output).map(({ key, value }) => `${key.replace(prefix, '')}=${value}`);
  const scalars = Object.entries(output).filter(([, value]) => typeof value !== 'object');
  const keys = 'kvs' in output ? [shortened(JSON.stringify(pairs), TEXT_LENGTH_MAX)] : [];
  return [...keys, ...scalars.map((entry) => entry.join(' ')).sort()].join(', ');
}
