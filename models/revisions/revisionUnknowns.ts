/**
 * Indexes a partition's indeterminate operations by the changes that they may have made. Such an
 * operation can have created a revision only if it was called before any response showed it.
 */

import { addTo } from '../../src/base/helpers/lists';
import { valueText } from '../../src/history';
import type { Partition } from '../checker/decider';
import { getOrInsert } from '../lookups';
import { Candidates } from './revisionMatching';
import type { RevisionPlan } from './revisionPlan';
import type { KeyChange, RevisionedStore } from './revisionedStore';
import { countWhile } from '../../src/base/helpers/countWhile';

export class IndeterminateWrites {
  /** Per operation: the index of the first writerless revision that it could have created. */
  readonly firstGap: Int32Array;
  readonly firstRevision: Int32Array;
  readonly changesOf: (readonly KeyChange[])[];
  private readonly lists = new Map<string, Candidates>();
  private readonly members = new Map<string, number[]>();

  constructor(
    part: Partition,
    private readonly store: RevisionedStore,
    plan: RevisionPlan,
    deadlines: Float64Array,
    gapsUpTo: Int32Array,
  ) {
    const count = part.operations.length;
    this.firstGap = new Int32Array(count);
    this.firstRevision = new Int32Array(count);
    this.changesOf = new Array<readonly KeyChange[]>(count);
    // The operations are in call order, so each list ends up sorted by `firstGap`.
    for (const i of plan.unknown) {
      // The lowest revision that was not yet known to exist at the time of the call.
      const rev = countWhile(deadlines, (deadline) => deadline < part.call[i]!);
      this.firstRevision[i] = rev;
      this.firstGap[i] = gapsUpTo[Math.max(0, Math.min(rev, plan.last + 1) - 1)]!;
      const operation = part.operations[i]!;
      const changes = this.store.possibleChanges(operation);
      this.changesOf[i] = changes;
      for (const key of new Set(changes.map((change) => change.key)))
        addTo(this.members, anyWriteOfKey(key), i);
      if (changes.some(({ value }) => value === undefined)) addTo(this.members, DELETIONS, i);
      for (const change of changes) addTo(this.members, anyWriteOfValue(change), i);
      if (changes.length !== 1) continue;
      const { key } = changes[0]!;
      const found = this.store.found?.(operation);
      if (found !== undefined)
        addTo(this.members, casFrom({ ...changes[0]!, value: found.value }), i);
      else if (!this.store.isConditional(operation)) {
        addTo(this.members, plainWriteOfKey(key), i);
        addTo(this.members, plainWriteOfValue(changes[0]!), i);
      }
    }
  }

  /** Discards the cached candidate lists. Call it after marking an operation as unused again. */
  reset(): void {
    this.lists.clear();
  }

  list(name: string): Candidates | undefined {
    const members = this.members.get(name);
    const make = (): Candidates => new Candidates(Int32Array.from(members!), this.firstGap);
    return members && getOrInsert(this.lists, name, make);
  }
}

export const DELETIONS = 'deletions';
export const anyWriteOfKey = (key: string): string => `any ${key}`;
export const plainWriteOfKey = (key: string): string => `plain ${key}`;
const listName = (prefix: string, { key, value }: KeyChange): string =>
  `${prefix} ${key} ${value === undefined ? 'none' : valueText(value)}`;
export const anyWriteOfValue = (change: KeyChange): string => listName('to', change);
export const plainWriteOfValue = (change: KeyChange): string => listName('plain to', change);
export const casFrom = (change: KeyChange): string => listName('cas from', change);
