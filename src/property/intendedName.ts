/** Suggests the option or fault that a misspelled name stands for. */

import { editDistance } from '../base/helpers/editDistance';

/** Names up to this length tolerate one edit; with two, unrelated words would match. */
const SHORT_NAME_LENGTH = 5;

/** Returns the known name that `typed` most likely misspells. */
export function intendedName(typed: string, names: readonly string[]): string | undefined {
  const editsTo = (name: string): number => editDistance(typed.toLowerCase(), name.toLowerCase());
  return names
    .filter((name) => editsTo(name) <= (name.length <= SHORT_NAME_LENGTH ? 1 : 2))
    .sort((left, right) => editsTo(left) - editsTo(right))[0];
}
