/**
 * Reads the input of `crucible check`: a file, `-` for standard input, or a run directory.
 *
 * Our runs have `history.jsonl`; Jepsen's have `history.edn`, `history.txt` or `jepsen.log`. etcd's
 * robustness suite writes `client-N/{operations,watch}.json`, which form one history.
 */
import { createReadStream, existsSync, readdirSync, statSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import {
  createDetectingReader,
  createReader,
  JoiningReader,
  EtcdReport,
  type History,
  type HistoryFormat,
  type ReadOptions,
  type RobustnessMeta,
} from '../../history';
import { decodeText } from './decodeText';
import { HeapGuard } from './heapGuard';
import { changesInLogs } from './memberLogs';
import { UndecodableText } from '../../base/runtime/textFile';
import { UsageError } from '../../base/runtime/command/usageError';
import type * as ReportArchive from './reportArchive';

const CHUNK_BYTES = 1 << 20;

const JEPSEN_ONLY = 'can be read only by Jepsen: use "lein run analyze" to get a history.edn';

/** Files that contain the whole history of a run, in order of preference. */
const historyFiles = ['history.jsonl', 'history.edn', 'history.txt', 'jepsen.log'].flatMap(
  (name) => [name, `${name}.gz`],
);

export async function readHistoryFile(
  file: string,
  format: HistoryFormat | undefined,
  options: ReadOptions = {},
): Promise<History> {
  if (file === '-') return readFile('standard input', format, options, process.stdin);
  if (/\.(?:tar\.gz|tgz)$/.test(file)) {
    if (!existsSync(file)) throw new UsageError(`${file}: no such file`);
    // Load the archive reader lazily, because most inputs do not need its modules.
    // oxlint-disable-next-line typescript/no-require-imports
    const { withUnpacked } = require('./reportArchive') as typeof ReportArchive;
    return withUnpacked(file, (directory) => readHistoryFile(directory, format, options));
  }
  if (!isDirectory(file)) {
    if (/(?:^|[/\\])test\.jepsen$/.test(file)) throw new UsageError(`${file}: ${JEPSEN_ONLY}`);
    rejectSingleClient(file);
    return readFile(file, format, options);
  }
  const paths = historyFiles.map((name) => join(file, name)).filter((path) => existsSync(path));
  // A killed run may have an empty history file but a usable log.
  const historyPath = paths.find((path) => statSync(path).size > 0) ?? paths[0];
  if (historyPath !== undefined) return readFile(historyPath, format, options);
  const isReport = format === undefined || format === 'etcd-report';
  const report = isReport ? await readReportDirectory(file) : undefined;
  if (report !== undefined) return report;
  const hint = existsSync(join(file, 'test.jepsen'))
    ? `, and test.jepsen ${JEPSEN_ONLY}`
    : runsHint(file);
  throw new UsageError(
    `${file}: found no history.jsonl, client-N/operations.json, history.edn, ` +
      `history.txt or jepsen.log${hint}`,
  );
}

/** Reads files that are parts of one history. `name` stands for all of them in errors. */
export async function readJoinedFiles(
  name: string,
  paths: readonly string[],
  format: HistoryFormat | undefined,
  options: ReadOptions,
): Promise<History> {
  const joining = new JoiningReader(name, options);
  for (const path of paths) {
    if (isDirectory(path)) throw new UsageError(`${path}: --join takes files, not directories`);
    const reader = joining.nextFile(path, format);
    await readInto(path, reader);
    reader.end();
  }
  return joining.end();
}

/** Suggests a subdirectory with a history, if the directory holds several runs or keys. */
function runsHint(directory: string): string {
  const hasHistory = (name: string): boolean =>
    statSync(join(directory, name), { throwIfNoEntry: false })?.isDirectory() === true &&
    readdirSync(join(directory, name)).some(
      (file) => /^client-\d+$/.test(file) || historyFiles.includes(file),
    );
  const entries = readdirSync(directory);
  const run =
    entries.find((name) => name === 'latest' && hasHistory(name)) ?? entries.find(hasHistory);
  return run === undefined ? '' : `; there is one in ${join(directory, run)}`;
}

/** Rejects one client's file of a larger run: its reads look wrong without the others' writes. */
function rejectSingleClient(file: string): void {
  const path = resolve(file);
  const run = dirname(dirname(path));
  if (!/[/\\]client-\d+[/\\]operations\.json$/.test(path)) return;
  const clients = readdirSync(run).filter((name) => /^client-\d+$/.test(name)).length;
  if (clients === 1) return;
  throw new UsageError(
    `${file}: covers only one of ${clients} clients; check all of them: crucible check ${run}`,
  );
}

function isDirectory(file: string): boolean {
  try {
    return statSync(file).isDirectory();
  } catch (error) {
    throw unusableFileError(file, error);
  }
}

function unusableFileError(path: string, error: unknown): UsageError {
  const { code, message } = error as NodeJS.ErrnoException;
  return new UsageError(`${path}: ${code === 'ENOENT' ? 'no such file' : message}`);
}

async function readFile(
  name: string,
  format: HistoryFormat | undefined,
  options: ReadOptions,
  bytes?: AsyncIterable<Buffer>,
): Promise<History> {
  const guard = new HeapGuard(sizeOf(name));
  const guardedOptions = { ...options, look: () => guard.checkHeap(0, 0) };
  const reader =
    format === undefined
      ? createDetectingReader(name, guardedOptions)
      : createReader(format, name, guardedOptions);
  await readInto(name, reader, guard, bytes);
  return reader.end();
}

/** Returns the file size; undefined for stdin and compressed files, whose text is longer. */
function sizeOf(name: string): number | undefined {
  const isPlain = name !== '-' && !/\.(?:gz|tgz)$/.test(name);
  return isPlain ? statSync(name, { throwIfNoEntry: false })?.size : undefined;
}

/** Streams a file to a reader in chunks, each with its number of line endings. */
async function readInto(
  name: string,
  reader: { push(chunk: string, lineEnds: number): void },
  guard = new HeapGuard(sizeOf(name)),
  bytes: AsyncIterable<Buffer> = createReadStream(name, { highWaterMark: CHUNK_BYTES }),
): Promise<void> {
  try {
    for await (const { text, lineEnds } of decodeText(bytes)) {
      reader.push(text, lineEnds);
      guard.checkHeap(text.length, lineEnds);
    }
  } catch (error) {
    const isSystemError = (error as NodeJS.ErrnoException).syscall !== undefined;
    if (isSystemError || error instanceof UndecodableText) throw unusableFileError(name, error);
    throw error;
  }
}

/** Reads a report of etcd's robustness suite; undefined if the directory contains none. */
async function readReportDirectory(directory: string): Promise<History | undefined> {
  const clients = readdirSync(directory)
    .filter((name) => /^client-\d+$/.test(name))
    .sort((a, b) => Number(a.slice(7)) - Number(b.slice(7)));
  const report = new EtcdReport();
  let isEmpty = true;
  for (const client of clients) {
    for (const name of ['operations.json', 'watch.json']) {
      const path = join(directory, client, name);
      if (!existsSync(path)) continue;
      isEmpty = false;
      const reader = report.readFile(path, client);
      await readInto(path, reader);
      reader.end();
    }
  }
  if (isEmpty) return undefined;
  const facts = readTrafficInfo(directory);
  const history = report.end(report.isTorn ? undefined : facts);
  const members = new Set(history.operations.flatMap(({ member }) => member ?? [])).size;
  const observed = { revision: highestRevision(history), members };
  const { changes: watch, compactedMax, problem, unread } = changesInLogs(directory, observed);
  const walInfo = {
    ...(problem === undefined ? {} : { logProblem: problem }),
    ...(compactedMax === undefined || report.isTorn ? {} : { compactedMax }),
  };
  const hasWalInfo = Object.keys(walInfo).length > 0;
  const note = `the log of ${unread.join(', ')} could not be read`;
  return {
    ...history,
    ...(watch === undefined ? {} : { watch }),
    ...(hasWalInfo ? { meta: { robustness: { ...facts, ...walInfo } } } : {}),
    ...(unread.length === 0 ? {} : { readings: [note] }),
  };
}

function readTrafficInfo(directory: string): RobustnessMeta {
  const path = join(directory, 'traffic.json');
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '{}';
  const isUnique = /"expectuniquerevision"\s*:\s*true/i.test(text);
  return { uniqueRevisions: isUnique };
}

function highestRevision({ operations, watches = [] }: History): number {
  let newest = 1;
  for (const { rev = 0 } of operations) newest = Math.max(newest, rev);
  for (const { responses } of watches) {
    for (const { rev } of responses) newest = Math.max(newest, rev);
  }
  return newest;
}
