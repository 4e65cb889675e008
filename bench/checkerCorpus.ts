/**
 * The histories that bench/checker.ts measures. Generated ones are written to a directory, so that
 * another checker can read the same files.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { encodeHistory, readHistory, type History, type Operation } from '../src/history';
import { appendHistory, clientHistory } from '../properties/checker/clientHistories';
import { hardFamilies } from '../properties/checker/hardFamilies';
import { hardHistory } from '../properties/checker/hardHistories';
import { queueSubject, setSubject } from '../properties/checker/sequentialObjects';
import { findHistories, jepsenLogs, keyValueLogs } from '../properties/testing/publicData';

export type ExpectedVerdict = 'ok' | 'fail' | 'unknown';

export interface CorpusEntry {
  /** Name of the set of histories. The benchmark's summary covers `jepsen-etcd` and `kv`. */
  readonly set: string;
  readonly path: string;
  readonly file: string;
  /** Name of a registered model. */
  readonly model: string;
  readonly expected: ExpectedVerdict | undefined;
  /** Whether to disable the model's specialized algorithms and use only the general search. */
  readonly searchOnly: boolean;
  readonly load: () => History;
}

export const baselineSets: readonly string[] = ['jepsen-etcd', 'kv'];

interface StoredSet {
  readonly model: string;
  readonly names: RegExp;
  /** Where the set is among other projects' data. Default: it is part of this repository. */
  readonly folders?: readonly string[];
  /** Default: the verdict in the metadata of the file. */
  readonly verdictOf?: (file: string) => ExpectedVerdict;
}

const GENERATED_FOLDER = join(__dirname, '../properties/checker/histories');

const storedSets: Readonly<Record<string, StoredSet>> = {
  'jepsen-etcd': { model: 'register', ...jepsenLogs },
  kv: { model: 'kv', ...keyValueLogs },
  hard: { model: 'register', names: /^(?!etcd).*\.gz$/ },
  'etcd-like': { model: 'etcd-register', names: /^etcd.*\.gz$/ },
};

/** Unpacks a stored set into `directory`. Throws, with advice, if this machine lacks its files. */
export function storedHistories(directory: string, set: string): readonly CorpusEntry[] {
  const { model, names, folders, verdictOf } = storedSets[set]!;
  const folder = folders === undefined ? GENERATED_FOLDER : findHistories(...folders);
  const files = folder === undefined ? [] : readdirSync(folder).filter((name) => names.test(name));
  if (files.length === 0) {
    throw new Error(
      `no histories for the set ${set}: clone https://github.com/anishathalye/porcupine into ` +
        'the folder that RAFT_CRUCIBLE_HISTORIES names, or choose other sets with --sets',
    );
  }
  return files.sort().map((name) => {
    const file = name.replace(/\.gz$/, '');
    const path = join(directory, file);
    const bytes = readFileSync(join(folder!, name));
    writeFileSync(path, file === name ? bytes : gunzipSync(bytes));
    const load = (): History => readHistory(readFileSync(path, 'utf8'), file);
    const expected = verdictOf?.(file) ?? (load().meta['valid'] === true ? 'ok' : 'fail');
    return { set, path, file, model, expected, searchOnly: false, load };
  });
}

interface GeneratedHistory {
  readonly name: string;
  readonly model: string;
  readonly isValid: boolean;
  readonly operations: () => readonly Operation[];
  readonly searchOnly?: boolean;
}

function writeGenerated(
  directory: string,
  set: string,
  histories: readonly GeneratedHistory[],
): readonly CorpusEntry[] {
  return histories.map(({ name, model, isValid, operations, searchOnly = false }) => {
    const file = `${name}.jsonl`;
    const path = join(directory, file);
    const history = { meta: { name, model, valid: isValid }, operations: operations(), faults: [] };
    writeFileSync(path, [...encodeHistory(history)].join(''));
    const load = (): History => readHistory(readFileSync(path, 'utf8'), file);
    return { set, path, file, model, expected: isValid ? 'ok' : 'fail', searchOnly, load };
  });
}

/** Generates one history for each family of hard register histories. */
export function hardRegisterHistories(directory: string): readonly CorpusEntry[] {
  return writeGenerated(
    directory,
    'families',
    hardFamilies().map(({ name, options }) => ({
      name,
      model: 'register',
      isValid: options.bug === undefined,
      operations: () => hardHistory(options).operations,
    })),
  );
}

/** Generates key-value histories like Porcupine's `kv` test logs, with up to 100 clients. */
export function appendHistories(directory: string): readonly CorpusEntry[] {
  return writeGenerated(
    directory,
    'append',
    [50, 100].flatMap((clients) =>
      [false, true].map((isBad) => ({
        name: `append-c${clients}-${isBad ? 'bad' : 'ok'}`,
        model: 'kv',
        isValid: !isBad,
        operations: () =>
          appendHistory({ seed: 1, clients, operations: 2000, keys: 10, isFaulty: isBad }),
      })),
    ),
  );
}

function queueOperations(clients: number, isBad: boolean): readonly Operation[] {
  const operations = clientHistory({
    seed: 3,
    clients,
    operations: 400,
    subject: queueSubject(),
    request: (random, client, count) =>
      random() < 0.5
        ? { f: 'enqueue', input: 1000 * client + count }
        : { f: 'dequeue', input: null },
  });
  if (!isBad) return operations;
  const dequeues = operations.filter(({ f, output }) => f === 'dequeue' && output !== null);
  // The bug: an element is dequeued a second time, long after the first.
  const repeated = dequeues.at(-20)!;
  return operations.map((o) => (o === repeated ? { ...o, output: dequeues[10]!.output } : o));
}

function setOperations(clients: number, isBad: boolean): readonly Operation[] {
  const operations = clientHistory({
    seed: 5,
    clients,
    operations: 400,
    subject: setSubject(),
    request: (random) => {
      const f = ['add', 'remove', 'contains', 'read'][Math.floor(random() * 4)]!;
      return { f, input: f === 'read' ? null : Math.floor(random() * 6) };
    },
  });
  if (!isBad) return operations;
  const reads = operations.filter(({ f }) => f === 'read');
  const lateRead = reads.at(-10)!;
  return operations.map((o) => (o === lateRead ? { ...o, output: [0, 1, 2, 3, 4, 5, 77] } : o));
}

/** Generates histories for the general search: the model's faster algorithms are absent or off. */
export function generalSearchHistories(directory: string): readonly CorpusEntry[] {
  const histories: GeneratedHistory[] = [];
  for (const isBad of [false, true]) {
    const suffix = isBad ? 'bad' : 'ok';
    for (const clients of [5, 10]) {
      const validity = { isValid: !isBad };
      histories.push(
        {
          ...validity,
          name: `queue-c${clients}-${suffix}`,
          model: 'queue',
          // The general search cannot finish with ten clients, so force it only with five.
          searchOnly: clients === 5,
          operations: () => queueOperations(clients, isBad),
        },
        {
          ...validity,
          name: `set-c${clients}-${suffix}`,
          model: 'set',
          operations: () => setOperations(clients, isBad),
        },
      );
    }
    histories.push({
      name: `register-c10-${suffix}`,
      model: 'register',
      isValid: !isBad,
      searchOnly: true,
      operations: () =>
        hardHistory({
          seed: 2,
          clients: 10,
          operations: 1000,
          mix: [1, 1, 0],
          domain: 0,
          ...(isBad ? { bug: 'stale' } : {}),
        }).operations,
    });
  }
  return writeGenerated(directory, 'general', histories);
}
