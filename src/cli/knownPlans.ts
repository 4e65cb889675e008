/** The plans that a run replays: the folder beside known.yaml, and those of `--earlier` runs. */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join, parse } from 'node:path';

import {
  added,
  assertWithinLimits,
  planLimits,
  type Amounts,
} from '../../chaos/plans/format/limits';
import { parsePlan, withFormatRepaired } from '../../chaos/plans/format/planFile';
import type { EarlierDefects } from '../../chaos/plans/triage/earlier';
import { byProgress } from '../../chaos/plans/triage/stored';
import type { KnownFailure } from '../../reports';
import type { StoredPlan } from '../../reports/result/changes';
import { isCurrent } from '../../reports/verdict/known/knownFailures';
import { today } from '../../reports/verdict/known/knownLines';
import { namesOfEntry } from '../../reports/verdict/known/knownNames';
import { storedRuns } from '../../reports/result/storedRuns';
import { nameOfPlan, plansOfRun, withoutFixed } from '../../reports/verdict/known/storedPlans';
import { rewriteText } from '../base/runtime/writeAtomically';
import { orUsageError } from '../base/runtime/command/usageError';
import { readText } from '../base/runtime/textFile';
import type { Flags } from './flags';
import { printWarning } from './output';

export const earlierFlag = {
  '--earlier <dir>':
    'folder of earlier runs, whose findings are replayed first and keep their names; it may be new',
  '--blind': 'derive no generated test from an existing plan, as benchmarks require',
} satisfies Flags;

interface Sources {
  readonly known?: {
    readonly path: string;
    readonly entries: readonly KnownFailure[];
    readonly isUpdated?: boolean;
  };
  readonly earlier?: string;
  readonly blind?: boolean;
  /** The time limit that the user has given. */
  readonly minutes?: number | undefined;
}

/** Returns `known.plans` for `known.yaml`. */
export function planFolderOf(knownFile: string): string {
  const { dir, name } = parse(knownFile);
  return join(dir, `${name}.plans`);
}

/** Reads the defects that a run knows from the start. A damaged plan only gets a warning. */
export function earlierDefects({ known, earlier, blind, minutes }: Sources): EarlierDefects {
  const accepted = known === undefined ? [] : readPlans(planFolderOf(known.path), known.entries);
  const seen =
    earlier === undefined || !existsSync(earlier)
      ? []
      : orUsageError(`--earlier ${earlier}`, () => plansOfRuns(earlier));
  const current = known?.entries.filter((entry) => isCurrent(entry, today())) ?? [];
  return {
    plans: [...accepted, ...seen],
    accepted: current.flatMap(namesOfEntry),
    isBlind: blind,
    entries: current,
    planUse: known?.isUpdated ? 'finished' : earlier === undefined ? 'dropped' : 'kept',
    limitsComparisons: minutes === undefined && !known?.isUpdated,
  };
}

/** Returns a plan that can be replayed. Otherwise it warns, since a night can do without one. */
function usablePlan(
  name: string,
  read: () => string,
): { readonly text: string; readonly amounts: Amounts } | undefined {
  try {
    const text = withFormatRepaired(read());
    const { shows, amounts } = parsePlan(text);
    if (shows !== undefined) return { text, amounts };
    throw new Error('the plan lacks the field "shows", which --update-known writes');
  } catch (error) {
    printWarning(`${name} is damaged, and is not replayed: ${(error as Error).message}`);
    return undefined;
  }
}

function plansOfRuns(folder: string): readonly StoredPlan[] {
  return withoutFixed(storedRuns(folder).runs).flatMap((run) =>
    plansOfRun(run).flatMap(({ names, text }) => {
      const plan = usablePlan(`the plan of ${names[0]} in ${join(folder, run.path)}`, () => text);
      return plan === undefined ? [] : { names, text: plan.text };
    }),
  );
}

function readPlans(folder: string, entries: readonly KnownFailure[]): readonly StoredPlan[] {
  const files = existsSync(folder) ? orUsageError(folder, () => readdirSync(folder)) : [];
  let total: Amounts = {};
  return files
    .filter((file) => file.endsWith('.json') && !file.startsWith('.'))
    .sort()
    .flatMap((file) => {
      const path = join(folder, file);
      const own = entries.filter((entry) => nameOfPlan(entry, file));
      if (own.length === 0) {
        printWarning(`${path} is not replayed, since no known failure has its name`);
        return [];
      }
      const plan = usablePlan(path, () => readText(path, planLimits.characters));
      if (plan === undefined) return [];
      return own.map((entry) =>
        orUsageError(path, () => {
          // A run replays all of these plans, so the limits of one plan hold for their sum.
          total = added(total, plan.amounts);
          assertWithinLimits(total, 'with this one, the plans of the folder have');
          return { names: [nameOfPlan(entry, file)!], text: plan.text, target: entry.target };
        }),
      );
    });
}

/** Writes the plans that the folder lacks or that a run has taken further, and counts them. */
export function storePlans(folder: string, plans: ReadonlyMap<string, string>): number {
  const changed = [...plans].filter(([file, text]) => isBetter(text, join(folder, file)));
  if (changed.length > 0) mkdirSync(folder, { recursive: true });
  for (const [file, text] of changed) rewriteText(join(folder, file), withFormatRepaired(text));
  return changed.length;
}

function isBetter(text: string, path: string): boolean {
  try {
    const [own, stored] = [text, readText(path, planLimits.characters)]
      .map(withFormatRepaired)
      .map(parsePlan);
    return byProgress(own!, stored!) < 0;
  } catch {
    // The file is missing or damaged.
    return true;
  }
}
