/** `--known` and `--update-known`: reads the file before a run, and updates it after one. */
import { accessSync, constants, existsSync, mkdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  decide,
  parseKnownFailures,
  updateKnown,
  type KnownFailure,
  type MarkableReport,
} from '../../reports';
import { describeExpiry, isCurrent } from '../../reports/verdict/known/knownFailures';
import { unmatchableNotes } from '../../reports/verdict/known/knownNotes';
import { KNOWN_BYTES_MAX, today } from '../../reports/verdict/known/knownLines';
import { acceptedPlans } from '../../reports/verdict/known/storedPlans';
import { realPathOf, rewriteText } from '../base/runtime/writeAtomically';
import { counted } from '../base/helpers/words';
import { readText } from '../base/runtime/textFile';
import { UsageError, orUsageError } from '../base/runtime/command/usageError';
import type { Flags } from './flags';
import { planFolderOf, storePlans } from './knownPlans';
import { printWarning } from './output';

/** The parsed value of the `--known` option, as a command's action receives it. */
export interface KnownFile {
  readonly path: string;
  readonly entries: readonly KnownFailure[];
  /** Whether `--update-known` was given. */
  readonly isUpdated: boolean;
  /** Whether an update also accepts the known defects of an etcd release. Default true. */
  readonly acceptsRelease?: boolean;
}

export const knownFlag = {
  '--known <file>': {
    help: 'YAML file of known failures, which do not fail the run',
    // Open the file once all options are parsed, because with `--update-known` it may be missing.
    resolve: ({ known, updateKnown = false }: { known?: string; updateKnown?: boolean }) => {
      if (known !== undefined) return openKnownFile(known, updateKnown);
      if (updateKnown) throw new UsageError('--update-known needs --known FILE');
      return undefined;
    },
  },
} satisfies Flags;

export const knownFlags = {
  ...knownFlag,
  '--update-known':
    "add this run's findings to the --known file for 90 days, with plans or a record beside it",
};

/** Reads the `--known` file before the run, so that a bad file does not waste a long run. */
export function openKnownFile(path: string, isUpdated: boolean): KnownFile {
  return orUsageError(`--known ${path}`, () => {
    if (isUpdated) {
      mkdirSync(dirname(path), { recursive: true });
      accessSync(dirname(realPathOf(path)), constants.W_OK);
    } else if (!existsSync(path)) {
      throw new Error('there is no such file; a run with --update-known creates it');
    }
    const entries = parseKnownFailures(textOf(path), basename(path));
    const expired = entries.filter((entry) => !isCurrent(entry, today())).map(describeExpiry);
    for (const note of [...unmatchableNotes(entries), ...expired]) printWarning(`${path}: ${note}`);
    return { path, entries, isUpdated };
  });
}

function textOf(path: string): string {
  return existsSync(path) ? readText(path, KNOWN_BYTES_MAX) : '';
}

/** Decides which failures are excused. With `--update-known`, it updates the file first. */
export function decideWith<T extends MarkableReport>(
  report: T,
  known: KnownFile | undefined,
  isInterrupted = false,
): T {
  if (known?.isUpdated && isInterrupted)
    printWarning(`${known.path}: not updated, because the run was interrupted`);
  const file = known && !isInterrupted ? accept([report], known) : known;
  return decide(report, file?.entries ?? [], today());
}

/** With `--update-known`, adds the findings of these runs to the file. Returns its new state. */
export function accept(reports: readonly MarkableReport[], known: KnownFile): KnownFile {
  if (!known.isUpdated) return known;
  const { path, acceptsRelease } = known;
  const messages: string[] = [];
  let { entries } = known;
  try {
    // Read the file again, because a user or another run may have changed it since.
    const oldText = textOf(path);
    const { text, messages: changes } = updateKnown(oldText, reports, today(), acceptsRelease);
    messages.push(...changes);
    const newEntries = parseKnownFailures(text, basename(path));
    const plans = new Map(reports.flatMap((report) => [...acceptedPlans(report, newEntries)]));
    const count = storePlans(planFolderOf(path), plans);
    if (count > 0)
      messages.push(`stored ${counted(count, 'plan')} in ${planFolderOf(path)}; commit it too`);
    if (text !== oldText || !existsSync(path)) rewriteText(path, text);
    entries = newEntries;
  } catch (error) {
    // If the file cannot be updated, keep its old entries, so that the run is still reported.
    messages.splice(0, Infinity, `not updated: ${(error as Error).message}`);
  }
  for (const message of new Set(messages.length > 0 ? messages : ['nothing to add']))
    printWarning(`${path}: ${message}`);
  return { path, entries, isUpdated: false };
}
