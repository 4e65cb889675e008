/** Stores each failing sequence as a plan of `explore`, which repeats that one finding alone. */
import { join } from 'node:path';

import type { Step } from '../explore/plan/plan';
import { writePlan } from '../explore/plan/planFile';
import type { CheckSearch } from './results';
import type { SequenceStep } from './steps';

function stepsOf(step: SequenceStep, member: number): readonly Step[] {
  if (step.f === 'restart') return [{ f: 'kill', member: 'all' }, { f: 'recover' }];
  return [{ ...step, member }];
}

export async function writePlans(
  searches: readonly CheckSearch[],
  directory: string,
): Promise<void> {
  const discoveries = searches.flatMap(({ search }) => search?.discoveries ?? []);
  for (const [i, discovery] of discoveries.entries()) {
    const members = discovery.script?.setup?.memberCount;
    if (members === undefined) continue;
    const steps = discovery.sent.flatMap((step, at) => stepsOf(step, at % members));
    discovery.planFile = join(directory, `plan-${i + 1}.json`);
    await writePlan(discovery.planFile, { cluster: { members }, steps });
  }
}
