/** The file from which a sweep resumes. It counts the passed visits by their names. */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';

import { realPathOf, rewriteText } from '../../../src/base/runtime/writeAtomically';
import { TestMistake } from '../../cluster/targets/target';

/** @throws TestMistake if the file holds something else, which must not be overwritten. */
export function readProgress(file: string | undefined): Map<string, number> {
  if (file === undefined || !existsSync(file)) return new Map();
  try {
    // An editor may have added a byte order mark, which `trim` removes.
    const text = readFileSync(file, 'utf8').trim() || '{ "passedVisits": {} }';
    const { passedVisits } = JSON.parse(text) as { passedVisits: Record<string, number> };
    const isValid = Object.values(passedVisits).every((n) => Number.isInteger(n) && n > 0);
    if (isValid && typeof passedVisits === 'object') return new Map(Object.entries(passedVisits));
  } catch {
    // The message below covers a file that cannot be read or parsed, too.
  }
  throw new TestMistake(`"resume": ${file} is not the progress of a sweep; name another file`);
}

/** Without `passes`, the sweep is complete, and the next one starts from the beginning. */
export function writeProgress(
  file: string | undefined,
  passes?: ReadonlyMap<string, number>,
): void {
  if (file === undefined) return;
  if (passes === undefined) return rmSync(realPathOf(file), { force: true });
  mkdirSync(dirname(file), { recursive: true });
  const passedVisits = Object.fromEntries(passes);
  rewriteText(file, `${JSON.stringify({ passedVisits }, undefined, 2)}\n`);
}
