/** The stored records beside known.yaml: one for each store and profile that shares the file. */
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, parse, relative } from 'node:path';

import type { StoredRecord } from '../../chaos/suites/record/facts';
import { parseRecord } from '../../chaos/suites/record/stored/read';
import { recordText } from '../../chaos/suites/record/stored/write';
import { rewriteText } from '../base/runtime/writeAtomically';
import { sum } from '../base/helpers/lists';
import { MIB } from '../base/helpers/sizes';
import { counted } from '../base/helpers/words';
import { orUsageError, UsageError } from '../base/runtime/command/usageError';
import { readText } from '../base/runtime/textFile';
import { printWarning } from './output';

const RECORD_BYTES_MAX = 64 * MIB;

/**
 * Returns `known.records/etcd.jsonl` for `known.yaml` and the store `etcd`. A cluster file without
 * a name is known by its path from known.yaml. Earlier versions took that path as it was typed.
 */
export function recordFileOf(
  knownFile: string,
  store: { readonly name: string; readonly isPath: boolean },
  profile: string,
): string {
  const { dir, name } = parse(knownFile);
  const path = relative(dir, store.name);
  const files = (store.isPath ? [path, `./${path}`, store.name] : [store.name]).map((spelling) => {
    const words = spelling.replaceAll(/[^\p{L}\p{N}]+/gu, '-').slice(0, 60);
    return join(dir, `${name}.records`, `${words}${profile === 'etcd' ? '' : `.${profile}`}.jsonl`);
  });
  return files.find(existsSync) ?? files[0]!;
}

/** @throws UsageError if the file is damaged, since a job must not pass without its record. */
export function readRecord(file: string): StoredRecord {
  try {
    return parseRecord(readText(file, RECORD_BYTES_MAX));
  } catch (error) {
    throw new UsageError(
      `${file}: ${(error as Error).message}; restore it, or replace it with --update-known`,
    );
  }
}

/** Returns nothing if the file is missing or damaged, since an update is the remedy for both. */
export function replacedRecord(file: string): StoredRecord | undefined {
  try {
    return readRecord(file);
  } catch {
    return undefined;
  }
}

export function storeRecord(file: string, record: StoredRecord): void {
  orUsageError(file, () => {
    mkdirSync(dirname(file), { recursive: true });
    rewriteText(file, recordText(record));
  });
  const count = sum([...record.values()].map(({ facts }) => facts.size));
  printWarning(`${file}: stored ${counted(count, 'fact')}; commit it too`);
}
