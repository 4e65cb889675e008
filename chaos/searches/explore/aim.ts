/** Derives cases from those that have reached changed code which most cases miss. */
import fc from 'fast-check';
import { addTo } from '../../../src/basics/lists';
import { isUsable, mixedWith } from '../../plans/draw/derive';
import type { Scope } from '../../plans/draw/drawPlan';
import type { Plan } from '../../plans/format/plan';
import type { Choice } from '../../plans/search/search';
import type { Random } from '../../random';

export class Aim {
  /** The drawn plans that have reached each changed block. */
  private readonly plans = new Map<string, Plan[]>();
  private readonly derived = new WeakSet<Plan>();
  private drawnCount = 0;

  constructor(
    private readonly scope: Scope,
    private readonly random: Random,
  ) {}

  readonly record = (plan: Plan, blocks: readonly string[]): void => {
    if (this.derived.has(plan) || !isUsable(plan)) return;
    this.drawnCount += 1;
    for (const block of blocks) addTo(this.plans, block, plan);
  };

  /** Chooses every second case, if there is anything to aim at. */
  choose(number: number): Choice | undefined {
    const { random } = this;
    const rare = [...this.plans.values()].filter(({ length }) => 2 * length <= this.drawnCount);
    if (number % 2 === 0 || rare.length === 0) return undefined;
    const variations = fc.noBias(mixedWith(random.pick(random.pick(rare)), this.scope));
    const plan = fc.sample(variations, { seed: random.integer(2 ** 31), numRuns: 1 })[0]!;
    this.derived.add(plan);
    return { plan };
  }
}
