/**
 * The changes that a store leaves unsynced for a while, in the order in which power failures visit
 * them. The order depends only on the kind and size of a change, never on its file.
 */
import {
  changeOf,
  drawLoss,
  lossOf,
  nameOfState,
  type DiskModel,
  type Unsynced,
} from '../../../../src/base/disk/crashState';
import type { ActivityName } from '../../../plans/format/ledgerSteps';
import type { Random } from '../../../time/random';
import type { Attempt } from '../../../plans/ledger/points';

/** From most to least at stake. A rename replaces a whole file, and a small write a few records. */
export const riskKinds = [
  'unsynced renames',
  'unsynced new files',
  'large unsynced writes',
  'other unsynced changes',
] as const;

/** 64 KiB, in pages or in sectors. */
const largeCounts: Readonly<Record<DiskModel, number>> = { journal: 16, posix: 128 };

export interface Risk {
  readonly activity: ActivityName;
  readonly label: string;
  readonly count: number;
  /** The index of its kind. */
  readonly rank: number;
  /** The lowest goes next. It starts at the rank, and each attempt adds to it. */
  order: number;
  isVisited: boolean;
}

export class Risks {
  readonly all: Risk[] = [];

  constructor(
    readonly model: DiskModel,
    private readonly random: Random,
  ) {}

  /** Adds the changes of an activity, except those that plain writes make too. */
  add(activity: ActivityName, unsynced: Unsynced): void {
    for (const [label, count] of unsynced) {
      const rank = this.rankOf(changeOf(label), count);
      const isCommon = (one: Risk) =>
        one.activity === 'writes' && one.label === label && one.rank <= rank;
      if (this.all.some(isCommon)) continue;
      const order = rank + this.random.fraction();
      this.all.push({ activity, label, count, rank, order, isVisited: false });
    }
  }

  /** The index of the kind that the sweep has come to. */
  get rank(): number {
    return Math.floor(Math.min(...this.all.map(({ order }) => order)));
  }

  postpone(activity: ActivityName): void {
    for (const risk of this.all) if (risk.activity === activity) risk.order += riskKinds.length;
  }

  /** The first visit loses a whole change, and later ones may tear it. */
  next(): { readonly risk: Risk; readonly attempt: Attempt } {
    const risk = this.all.reduce((best, one) => (one.order < best.order ? one : best));
    const { activity, label, count, isVisited } = risk;
    risk.order += 1 + risk.rank / 2;
    const losses = [isVisited ? drawLoss(label, count, this.random) : lossOf(label)];
    return {
      risk,
      attempt: {
        activity,
        first: { f: 'power', state: nameOfState({ model: this.model, losses }) },
      },
    };
  }

  private rankOf(change: string, count: number): number {
    if (change === 'rename') return 0;
    if (['create', 'mkdir', 'link'].includes(change)) return 1;
    return count >= largeCounts[this.model] ? 2 : 3;
  }
}
