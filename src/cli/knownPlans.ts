/** The plans that a run replays: the folder beside known.yaml, and those of `--earlier` runs. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join, parse } from 'node:path';

import type { EarlierDefects } from '../../chaos/stage/test';
import {
  added,
  assertWithinLimits,
  planLimits,
  type Amounts,
} from '../../chaos/plans/format/limits';
import { parsePlan } from '../../chaos/plans/format/planFile';
import type { KnownFailure } from '../../reports';
import type { StoredPlan } from '../../reports/changes';
import { storedRuns } from '../../reports/nights/storedRuns';
import { isPlanOf, plansOfRun, withoutFixed } from '../../reports/storedPlans';
import { writeAtomically } from '../../reports/writeAtomically';
import { orUsageError } from '../runtime/command/usageError';
import { readText } from '../runtime/textFile';
import type { Flags } from './flags';
import { printWarning } from './output';

export const earlierFlag = {
  '--earlier <dir>':
    'folder of earlier runs, whose findings are replayed first and keep their names; it may be new',
  '--blind': 'derive no generated case from a saved or accepted plan, as benchmarks require',
} satisfies Flags;

interface Sources {
  readonly known?: { readonly path: string; readonly entries: readonly KnownFailure[] };
  readonly earlier?: string;
  readonly blind?: boolean;
}

/** Returns `known.plans` for `known.yaml`. */
export function planFolderOf(knownFile: string): string {
  const { dir, name } = parse(knownFile);
  return join(dir, `${name}.plans`);
}

/** Reads the defects that a run knows from the start. @throws UsageError for a damaged plan. */
export function earlierDefects({ known, earlier, blind }: Sources): EarlierDefects {
  const accepted = known === undefined ? [] : readPlans(planFolderOf(known.path), known.entries);
  const seen =
    earlier === undefined || !existsSync(earlier)
      ? []
      : orUsageError(`--earlier ${earlier}`, () =>
          withoutFixed(storedRuns(earlier).runs).flatMap(plansOfRun).map(checked),
        );
  const names = known?.entries.flatMap(({ finding }) => finding ?? []) ?? [];
  return {
    plans: [...accepted, ...seen],
    crashes: names.filter((name) => name.startsWith('crash:')),
    accepted: names,
    isBlind: blind,
  };
}

function checked(plan: StoredPlan): StoredPlan {
  amountsOf(plan.text);
  return plan;
}

function amountsOf(text: string): Amounts {
  const { shows, amounts } = parsePlan(text);
  if (shows !== undefined) return amounts;
  throw new Error('the plan lacks the field "shows", which --update-known writes');
}

function readPlans(folder: string, entries: readonly KnownFailure[]): readonly StoredPlan[] {
  const files = existsSync(folder) ? orUsageError(folder, () => readdirSync(folder)) : [];
  let total: Amounts = {};
  return files
    .filter((file) => file.endsWith('.json') && !file.startsWith('.'))
    .sort()
    .flatMap((file) => {
      const path = join(folder, file);
      const own = entries.filter((entry) => isPlanOf(entry, file));
      if (own.length === 0)
        printWarning(`${path} is not replayed, since no known failure has its name`);
      return own.map(({ finding, target }) =>
        orUsageError(path, () => {
          const text = readText(path, planLimits.characters);
          // A run replays all of these plans, so the limits of one plan hold for their sum.
          total = added(total, amountsOf(text));
          assertWithinLimits(total, 'with this one, the plans of the folder have');
          return { names: [finding!], text, target };
        }),
      );
    });
}

/** Writes the plans that the folder lacks, and returns how many those were. */
export function storePlans(folder: string, plans: ReadonlyMap<string, string>): number {
  const missing = [...plans].filter(([file]) => !existsSync(join(folder, file)));
  if (missing.length > 0) mkdirSync(folder, { recursive: true });
  for (const [file, text] of missing) writeAtomically(join(folder, file), text);
  return missing.length;
}
