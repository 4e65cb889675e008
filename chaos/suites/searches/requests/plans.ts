/** The plans of `requests`: saved ones that every seed runs, and those made of drawn sequences. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Check } from '../../../../models/check';
import { NaiveModel } from '../../../../models/oracle/naiveModel';
import { mapFields, op } from '../../../../src/history';
import { readOwnKeys } from '../../../plans/draw/sequences';
import { implicitLeases, isRequest, type Plan } from '../../../plans/format/plan';
import { readPlan, SAVED_FOLDER } from '../../../plans/format/planFile';
import { isEtcdRequest } from '../../../plans/format/requestShapes';
import { isModelStep, type Sequence } from '../../../plans/format/sequence';
import { leasesIn } from '../../../plans/format/features';

/** Returns the steps of the saved plans with which the search for a check begins. */
export function savedSequences({ id }: Check): readonly Sequence[] {
  const folder = join(SAVED_FOLDER, id);
  const files = readdirSync(folder).filter((name) => name.endsWith('.json'));
  return files.sort().map((name) => readPlan(join(folder, name)).steps);
}

/** Sends each request to the next member, so all must respond alike, and then reads the past. */
export function planOf(sequence: Sequence, members: number): Plan {
  const model = new NaiveModel();
  for (const step of sequence) if (isModelStep(step)) model.apply(step);
  const { key, value } = readOwnKeys;
  // The runner itself reads the newest revision. Many stores lack the first, so that comes last.
  const pastReads = Array.from({ length: model.revision - 1 }, (_, i) =>
    op.range(key, { ...value, revision: model.revision - 1 - i }),
  );
  const hasCalls = sequence.some(({ f }) => f === 'call');
  const steps = [...withMissingLeases(sequence), ...(hasCalls ? [] : pastReads)].map((step, at) =>
    isRequest(step) && at % members > 0 ? { ...step, member: at % members } : step,
  );
  return { cluster: { members }, steps };
}

/** A plan grants some leases at their first use, so one that must be missing gets another id. */
function withMissingLeases(sequence: Sequence): Sequence {
  const requests = sequence.flatMap((step) => (isEtcdRequest(step) ? [step] : []));
  const isMissing = (id: string): boolean =>
    implicitLeases.includes(id) &&
    requests.find((one) => leasesIn(one).includes(id))?.f !== 'leaseGrant';
  const lease = (id: string): string => (isMissing(id) ? `10${id}` : id);
  return sequence.map((step) => (isEtcdRequest(step) ? mapFields(step, { lease }) : step));
}
