/** Reads and writes sequences as plan files, which `explore` can also run. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

import type { Check } from '../../../models';
import { packageDirectory } from '../../../reports';
import { mapFields } from '../../../src/history';
import { panicFields } from '../../checks/crash';
import {
  implicitLeases,
  isEtcdRequest,
  isRequest,
  requestOf,
  type Step,
} from '../../plans/format/plan';
import { planText, readPlan, writePlan } from '../../plans/format/planFile';
import { leasesIn } from '../../plans/format/traits';
import { rpcs } from '../../plans/calls/rpcs';
import { sequenceFinding } from './findings';
import type { Discovery } from './search';
import { isModelStep, type Sequence } from '../../plans/draw/sequences';

/** Returns the sequences with which a search begins, so that every seed finds their defects. */
export function savedSequences({ id }: Check): readonly Sequence[] {
  const folder = join(packageDirectory(), 'chaos', 'plans', 'saved', id);
  const files = readdirSync(folder).filter((name) => name.endsWith('.json'));
  return files.sort().map((name) =>
    readPlan(join(folder, name)).steps.flatMap((planned): Sequence => {
      const step = isRequest(planned) ? requestOf(planned) : planned;
      if (isModelStep(step)) return [step];
      // JSON omits an absent message, but its absence is a trait of the call.
      if (step.f === 'call')
        return [{ ...step, request: { ...rpcs[step.rpc]!.blank, ...step.request } }];
      if (step.f === 'kill' && step.member === 'all') return [{ f: 'restart' }];
      if (step.f === 'recover') return [];
      throw new Error(`${join(folder, name)}: a sequence cannot have this ${step.f} step`);
    }),
  );
}

/** A plan grants some leases at their first use, so one that must be missing gets another id. */
export function stepsOf(sent: Sequence, members: number): readonly Step[] {
  const requests = sent.flatMap((step) => (isEtcdRequest(step) ? [step] : []));
  const isMissing = (id: string): boolean =>
    implicitLeases.includes(id) &&
    requests.find((one) => leasesIn(one).includes(id))?.f !== 'leaseGrant';
  const lease = (id: string): string => (isMissing(id) ? `10${id}` : id);
  return sent.flatMap((step, at): readonly Step[] => {
    if (step.f === 'restart') return [{ f: 'kill', member: 'all' }, { f: 'recover' }];
    return [{ ...(isEtcdRequest(step) ? mapFields(step, { lease }) : step), member: at % members }];
  });
}

export async function writePlans(failures: readonly Discovery[], directory: string): Promise<void> {
  for (const [i, failure] of failures.entries()) {
    const members = failure.script?.setup?.memberCount;
    if (members === undefined) continue;
    const steps = stepsOf(failure.sent, members);
    failure.planFile = join(directory, `plan-${i + 1}.json`);
    const plan = { cluster: { members }, steps };
    await writePlan(failure.planFile, plan);
    // The runner of plans accepts any error text, so it would call such a defect fixed.
    if (failure.field === 'error' || failure.shows === 'compactionIgnored') continue;
    const { signature, title, crash } = sequenceFinding(failure);
    const replays = { runs: 2, failures: failure.isUnrepeated ? 0 : 2 };
    const shows = { signature, title, ...replays, isMinimal: !failure.isUnrepeated };
    failure.plan = planText(plan, { ...shows, ...(crash && { crash: panicFields(crash) }) });
  }
}
