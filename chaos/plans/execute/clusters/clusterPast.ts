/** Joins the plans that a cluster has run into one, since a failure may need any of them. */
import type { Namespace } from '../../../../src/etcd/client';
import { mapFields } from '../../../../src/history';
import type { Step } from '../../format/plan';

/** A longer plan would be too slow to replay and to shrink. */
const STEPS_MAX = 1_500;

export class ClusterPast {
  readonly steps: Step[] = [];
  /** How many revisions the store had before the first plan. A new cluster has them too. */
  private firstOffset: number | undefined;

  get isTooLong(): boolean {
    return this.steps.length > STEPS_MAX;
  }

  /** Adds steps with the keys and revisions that they had in the store. Returns all so far. */
  add(steps: readonly Step[], { toStore }: Namespace): readonly Step[] {
    const offset = (this.firstOffset ??= toStore.revision!(0));
    const revision = (own: number): number => (own < 0 ? own : toStore.revision!(own) - offset);
    this.steps.push(...steps.map((step) => mapFields(step, { ...toStore, revision })));
    return [...this.steps];
  }
}
