/** Writes all report files of a run into its directory, and reads a stored run back. */
import { createReadStream, existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { createReader, encodeHistory, type History } from '../../src/history';
import { maskedResult } from '../result/maskedResult';
import { type StoredResult, parseResultJson } from '../result/resultFile';
import type { RunReport } from '../result/runReport';
import { writeAtomically } from '../../src/base/runtime/writeAtomically';
import { writeBugReports } from './bugReport';
import { withMovableFolder } from './html/findingDetails';
import { writeHtml } from './html/html';
import { writeJson } from './json';
import { writeJunit } from './junit';
import { writeMarkdown } from './markdown';
import { shellWord } from '../../src/base/helpers/shell';

/** The names of the report files. Each file is written atomically. */
export const documentNames = ['result.json', 'junit.xml', 'summary.md', 'index.html'] as const;

export type DocumentName = (typeof documentNames)[number];

/**
 * Writes result.json, junit.xml, summary.md, index.html, the bug reports, and any new histories.
 * @returns the absolute path of each report file.
 */
export function writeReports(
  run: RunReport,
  directory: string,
): Readonly<Record<DocumentName, string>> {
  const report = maskedResult(run);
  const root = resolve(directory);
  const histories = report.histories.map((entry, i) => {
    if (entry.file !== undefined || entry.counts !== undefined) return entry;
    const file = report.histories.length === 1 ? 'history.jsonl' : `history-${i + 1}.jsonl`;
    writeAtomically(join(root, file), [...encodeHistory(entry.history)].join(''));
    return { ...entry, file };
  });
  const storedReport = { ...report, histories };
  writeBugReports(storedReport, root);
  const writers = {
    'index.html': (stored) => withMovableFolder(writeHtml(stored), root),
    'junit.xml': writeJunit,
    'summary.md': writeMarkdown,
    // Written last, so that a directory with a result.json is complete.
    'result.json': writeJson,
  } satisfies Record<DocumentName, (report: RunReport) => string>;
  for (const [name, write] of Object.entries(writers))
    writeAtomically(join(root, name), write(storedReport));
  const paths = documentNames.map((name) => [name, join(root, name)] as const);
  return Object.fromEntries(paths) as Record<DocumentName, string>;
}

async function readHistory(file: string): Promise<History> {
  const reader = createReader('jsonl', file);
  for await (const chunk of createReadStream(file, 'utf8')) reader.push(chunk as string);
  return reader.end();
}

/** A result names its files by their first paths, but the run may have been moved since. */
function relocated(file: string, directory: string): string {
  const parts = file.split('/');
  return parts.map((_, i) => join(directory, ...parts.slice(i))).find(existsSync) ?? file;
}

export interface ReadRunOptions {
  /**
   * Whether to tolerate an unreadable history, keeping only its counts and adding a note. By
   * default it is an error, because rewritten report files would lose their charts.
   */
  readonly skipsBadHistories?: boolean;
}

/**
 * Reads what `writeReports` stored, so that the report files can be written again.
 * @throws Error if the directory has no result in a supported format version.
 */
export async function readRun(
  directory: string,
  { skipsBadHistories = false }: ReadRunOptions = {},
): Promise<RunReport> {
  const text = readFileSync(join(directory, 'result.json'), 'utf8');
  const stored = JSON.parse(text, (key, value: string) => {
    const moved = (file: string): string => relocated(file, resolve(directory));
    if (key === 'replay')
      return value.replace(/(?<= )[^\s']+\/[^\s']+/, (file) => shellWord(moved(file)));
    return key === 'planFile' ? moved(value) : value;
  }) as StoredResult;
  const historiesByFile = new Map<string, History>();
  const notes: string[] = [];
  for (const { name, file } of stored.histories ?? []) {
    if (file === undefined) continue;
    try {
      historiesByFile.set(file, await readHistory(join(directory, file)));
    } catch (error) {
      if (!skipsBadHistories) throw error;
      notes.push(
        `no charts for ${name}, whose history cannot be read: ${(error as Error).message}`,
      );
    }
  }
  const report = parseResultJson(JSON.stringify(stored), historiesByFile);
  return { ...report, notes: [...report.notes, ...notes] };
}
