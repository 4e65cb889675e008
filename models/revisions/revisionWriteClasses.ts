/**
 * Groups indeterminate writes that no response can tell apart, so that a search for the writer of
 * a revision tries each group once, however many such writes a long history accumulates.
 */

import { countWhile } from '../../src/base/helpers/countWhile';
import { addTo } from '../../src/base/helpers/lists';
import type { Partition } from '../checker/decider';
import type { RevisionPlan } from './revisionPlan';
import type { GapReplica, KeyChange, RevisionedStore } from './revisionedStore';
import { anyWriteOfValue } from './revisionUnknowns';

/** Interchangeable writes in call order. The first `used` of them have created a revision. */
export interface WriteClass {
  readonly operations: number[];
  /** The keys that the writes read or change; undefined if they may touch any key. */
  readonly keys: readonly string[] | undefined;
  used: number;
  /** An observed revision that only this write can have created, so that it fits nowhere else. */
  reservedFor: number | undefined;
}

export class WriteClasses {
  /** The unreserved writes in call order, each with its class. */
  private readonly byCall: (readonly [call: number, writes: WriteClass])[] = [];
  /** The unreserved classes by key; those that may touch any key are under `undefined`. */
  private readonly byKey = new Map<string | undefined, WriteClass[]>();
  private readonly byChange = new Map<string, WriteClass[]>();
  private readonly unbounded: WriteClass[] = [];
  /** Per key, in order: each mod revision that was read, and the last revision that had it. */
  private readonly unchanged = new Map<string, [mod: number, until: number][]>();

  constructor(
    private readonly part: Partition,
    store: RevisionedStore,
    private readonly plan: RevisionPlan,
    replica: GapReplica,
    private readonly deadlines: Float64Array,
  ) {
    const observed = new Set([...plan.traces.values()].flat().map(anyWriteOfValue));
    const byLabel = new Map<string, WriteClass>();
    const classOfWrite = plan.unknown.map((i) => {
      const operation = part.operations[i]!;
      const changes = new Set(store.possibleChanges(operation).map(anyWriteOfValue));
      const isObserved = [...changes].some((change) => observed.has(change));
      const label = replica.labelOf(operation, isObserved);
      let writes = byLabel.get(label);
      if (writes === undefined) {
        writes = {
          operations: [],
          keys: replica.keysOf(operation),
          used: 0,
          reservedFor: undefined,
        };
        byLabel.set(label, writes);
        if (writes.keys === undefined) this.unbounded.push(writes);
        for (const change of changes) addTo(this.byChange, change, writes);
      }
      writes.operations.push(i);
      return writes;
    });
    for (const [rev, [change]] of plan.traces) {
      const [only, other] = this.making(change!);
      if (other !== undefined || only?.operations.length !== 1) continue;
      only.reservedFor = Math.min(rev, only.reservedFor ?? rev);
    }
    for (const [at, writes] of classOfWrite.entries()) {
      const i = plan.unknown[at]!;
      if (writes.reservedFor !== undefined) continue;
      this.byCall.push([part.call[i]!, writes]);
      if (writes.operations[0] !== i) continue;
      for (const key of writes.keys ?? [undefined]) addTo(this.byKey, key, writes);
    }
    this.indexReads(store);
  }

  private indexReads(store: RevisionedStore): void {
    for (const i of this.plan.observers) {
      const operation = this.part.operations[i]!;
      for (const { key, mod, at } of store.observations(operation)) {
        if (mod <= 0 || at !== undefined || !this.byKey.has(key)) continue;
        const last = this.unchanged.get(key)?.at(-1);
        if (last?.[0] === mod) last[1] = operation.rev!;
        else if (mod > (last?.[0] ?? 0)) addTo(this.unchanged, key, [mod, operation.rev!]);
      }
    }
  }

  /** Whether a later read shows that the key did not change at this revision. */
  private isUnchanged(key: string, rev: number): boolean {
    const spans = this.unchanged.get(key) ?? [];
    return rev <= (spans[countWhile(spans, ([mod]) => mod < rev) - 1]?.[1] ?? 0);
  }

  /** Whether an unused write of the class was called in time to create the revision. */
  hasUnused({ operations, used }: WriteClass, rev: number): boolean {
    return used < operations.length && this.part.call[operations[used]!]! <= this.deadlines[rev]!;
  }

  /**
   * Yields every class that may have created the revision and touches one of `keys`, if given. It
   * may yield others too. After `preferred`, recent writes come first, as the likeliest.
   */
  *candidates(
    rev: number,
    keys: ReadonlySet<string> | undefined,
    preferred: WriteClass | undefined,
  ): Generator<WriteClass> {
    const deadline = this.deadlines[rev]!;
    const fits = ({ operations, keys: own, reservedFor = rev }: WriteClass): boolean =>
      reservedFor === rev &&
      this.part.call[operations[0]!]! <= deadline &&
      own?.every((key) => this.isUnchanged(key, rev)) !== true;
    const trace = this.plan.traces.get(rev);
    if (preferred !== undefined) yield preferred;
    if (trace !== undefined) yield* this.making(trace[0]!).filter(fits);
    else if (keys !== undefined) {
      for (const key of [...keys, undefined])
        yield* (this.byKey.get(key) ?? []).filter(fits).reverse();
    } else {
      const calledCount = countWhile(this.byCall, ([call]) => call <= deadline);
      for (let at = calledCount - 1; at >= 0; at--)
        if (fits(this.byCall[at]![1])) yield this.byCall[at]![1];
    }
  }

  /** Returns the classes that may make a change. */
  private making(change: KeyChange): readonly WriteClass[] {
    const named = this.byChange.get(anyWriteOfValue(change)) ?? [];
    return change.value === undefined ? [...new Set([...named, ...this.unbounded])] : named;
  }
}
