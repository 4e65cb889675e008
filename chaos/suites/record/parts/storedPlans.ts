/** A stored record is compared on its own plans, since a later version generates other ones. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { packageDirectory } from '../../../../src/base/runtime/packageDirectory';
import { parsePlan, planText } from '../../../plans/format/planFile';
import type { Part, StoredPart, StoredRecord } from '../facts';
import { planPart } from './plans';

/** The plans of the records that do not contain theirs, by the names of their parts. */
const OLDER_PLANS = join(packageDirectory(), 'chaos/suites/record/parts/olderPlans.json');

export function storedPlanOf({ plan }: Part): Pick<StoredPart, 'plan'> {
  return plan ? { plan: JSON.parse(planText(plan)) as object } : {};
}

/** Puts the plans of a record in the place of those that this version would run. */
export function withPlansOf(record: StoredRecord, parts: readonly Part[]): readonly Part[] {
  const position = parts.findIndex(({ plan }) => plan !== undefined);
  // A live cluster runs no plan.
  if (position < 0) return parts;
  const older = new Map(Object.entries(JSON.parse(readFileSync(OLDER_PLANS, 'utf8')) as object));
  const stored = [...record].flatMap(([name, { plan = older.get(name) as object | undefined }]) => {
    if (plan === undefined) return parts.filter((part) => part.plan && part.name === name);
    const title = name.replace(/ \(\w+\)$/, '');
    return { ...planPart(title, parsePlan(JSON.stringify(plan)).plan), name };
  });
  const others = parts.filter(({ plan }) => plan === undefined);
  return others.toSpliced(position, 0, ...stored);
}
