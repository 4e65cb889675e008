/** The checks of a Go node, each of which can be turned off. */

import { intendedName } from '../intendedName';
import { TestMistake } from '../testMistake';

export const checkNames = [
  'linearizable',
  'invariants',
  'exits',
  'responses',
  'failover',
  'progress',
  'quiescence',
  'convergence',
] as const;

export type CheckName = (typeof checkNames)[number];
export type Checks = Readonly<Record<CheckName, boolean>>;

/** Applies a test's choices to the default, in which every check is on. */
export function checksOf(chosen: Readonly<Record<string, boolean>> = {}): Checks {
  const unknown = Object.keys(chosen).find((name) => !checkNames.includes(name as CheckName));
  if (unknown !== undefined) {
    const intended = intendedName(unknown, checkNames);
    const hint = intended === undefined ? '' : `. Did you mean "${intended}"?`;
    throw new TestMistake(`"${unknown}" is not a check; those are ${checkNames.join(', ')}${hint}`);
  }
  if (checkNames.every((name) => chosen[name] === false))
    throw new TestMistake('every check is turned off, so nothing could fail');
  return Object.fromEntries(checkNames.map((name) => [name, chosen[name] !== false])) as Checks;
}
