/** Writes a history in another format: as a file, or as a directory for multi-file formats. */

import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { modelFor } from '../../../models';
import { rewriteText } from '../../base/runtime/writeAtomically';
import {
  missingInEtcdReport,
  writableFormats,
  writeHistory,
  type History,
  type WritableFormat,
} from '../../history';

export function writableFormatNamed(name: string): WritableFormat | undefined {
  return writableFormats.find((format) => format === name);
}

/** Writes the history and returns the paths of the written files. */
export function convert(history: History, format: WritableFormat, out: string): readonly string[] {
  return writeHistory(format, history).map(({ path, lines }) => {
    const file = path === '' ? out : join(out, path);
    mkdirSync(dirname(file), { recursive: true });
    rewriteText(file, [...lines].join(''));
    return file;
  });
}

/** Lists what is lost by converting: what the checker of the new format cannot verify. */
export function conversionLosses(history: History, format: WritableFormat): readonly string[] {
  if (format === 'etcd-report') return missingInEtcdReport(history);
  if (format === 'jsonl') return [];
  // This is the model that would apply if Jepsen had recorded the history.
  const { operations, faults } = history;
  const stricter = modelFor({ meta: { recorder: 'jepsen' }, operations, faults })?.stricter;
  if (stricter === undefined) return [];
  const { asks, name } = stricter;
  return [`Jepsen's rules are weaker than ${name} (${asks}); use --model ${name} to check that`];
}
