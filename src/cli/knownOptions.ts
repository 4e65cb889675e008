/** `--known` and `--update-known`: reads the file before a run, and updates it after one. */
import { accessSync, chmodSync, constants, existsSync, mkdirSync } from 'node:fs';
import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { parseKnownFailures, updateKnown, withKnown } from '../../reports';
import type { KnownFailure, MarkableReport } from '../../reports';
import { writeAtomically } from '../../reports/writeAtomically';
import { readText } from '../runtime/textFile';
import { UsageError, orUsageError } from '../runtime/command/usageError';
import type { Flags } from './flags';
import { printWarning } from './output';

/** The parsed value of the `--known` option, as a command's action receives it. */
export interface KnownFile {
  readonly path: string;
  readonly entries: readonly KnownFailure[];
  /** Whether `--update-known` was given. */
  readonly isUpdated: boolean;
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
  '--update-known': "add this run's findings to the --known file for 90 days; creates it if needed",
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
    return { path, entries: parseKnownFailures(textOf(path)), isUpdated };
  });
}

function textOf(path: string): string {
  return existsSync(path) ? readText(path) : '';
}

/** Resolves symlinks, because renaming a file onto a symlink would replace the link. */
function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : path;
}

/** Marks the report's known failures. With `--update-known`, it updates the file first. */
export function markKnown<T extends MarkableReport>(
  report: T,
  known: KnownFile | undefined,
  isInterrupted = false,
): T {
  if (known === undefined) return report;
  const today = new Date().toISOString().slice(0, 10);
  if (!known.isUpdated) return withKnown(report, known.entries, today);
  const { entries, messages } = isInterrupted
    ? { ...known, messages: ['not updated, because the run was interrupted'] }
    : updateFile(known, report, today);
  for (const message of messages) printWarning(`${known.path}: ${message}`);
  return withKnown(report, entries, today);
}

function updateFile({ path, entries }: KnownFile, report: MarkableReport, today: string) {
  try {
    // Read the file again, because a user or another run may have changed it since.
    const oldText = textOf(path);
    const { text, messages } = updateKnown(oldText, report, today);
    const newEntries = parseKnownFailures(text);
    const mode = statSync(path, { throwIfNoEntry: false })?.mode;
    if (text !== oldText || mode === undefined) {
      writeAtomically(realPathOf(path), text);
      if (mode !== undefined) chmodSync(path, mode);
    }
    return { entries: newEntries, messages: messages.length > 0 ? messages : ['nothing to add'] };
  } catch (error) {
    // If the file cannot be updated, keep its old entries, so that the run is still reported.
    return { entries, messages: [`not updated: ${(error as Error).message}`] };
  }
}
