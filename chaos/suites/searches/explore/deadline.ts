/** Shortly before the deadline, a hang could only leave the run without a verdict. */
import { counted } from '../../../../src/base/helpers/words';
import type { Plan } from '../../../plans/format/plan';
import { without } from '../../../plans/format/shapes';
import type { SearchSettings } from '../../../plans/triage/earlier';
import { HANG_CONFIRMATION_MS } from '../../../time/budget';

export class Deadline {
  private shortenedCount = 0;

  constructor(private readonly settings: Partial<Pick<SearchSettings, 'turn'>>) {}

  /** Removes the silences and the aged cluster from a plan that begins too late for them. */
  fit(plan: Plan): Plan {
    if ((this.settings.turn?.msLeft?.() ?? Infinity) > HANG_CONFIRMATION_MS) return plan;
    const steps = plan.steps.filter(({ f }) => f !== 'silence');
    if (steps.length < plan.steps.length) this.shortenedCount += 1;
    return { ...plan, cluster: without(plan.cluster, 'aged'), steps };
  }

  get notes(): readonly string[] {
    if (this.shortenedCount === 0) return [];
    const tests = counted(this.shortenedCount, 'test');
    return [`explore: ${tests} ran without silent parties, as no time was left to confirm a hang`];
  }
}
