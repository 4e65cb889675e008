/** Parses names on the command line, and suggests the right one for a name that is unknown. */
import { editDistance } from '../../base/helpers/editDistance';
import { Mistake, replacing } from './mistake';

const synonyms: ReadonlyMap<string, string> = new Map([
  ['k8s', 'kubernetes'],
  ['kube', 'kubernetes'],
  ['docker', 'container'],
  ['defrag', 'defragment'],
  ['simulator', 'simulation'],
  ['crash', 'kill'],
]);

/** Returns the error for an unknown name. It lists the valid names unless one of them is close. */
export function unknownName(noun: string, typed: string, valid: readonly string[]): Mistake {
  const meant = closest(synonyms.get(typed) ?? typed, valid);
  const message = `unknown ${noun} "${typed}"`;
  if (meant !== undefined) return new Mistake(message, replacing(typed, meant));
  const similar = typed.length < 3 ? [] : valid.filter((name) => name.includes(typed));
  return similar.length > 0
    ? new Mistake(`${message}; similar names: ${similar.join(', ')}`)
    : new Mistake(`${message}; choose from ${valid.join(', ')}`);
}

/** Returns a commander parser for a comma-separated list of names. It removes duplicates. */
export function nameListParser<Name extends string>(
  noun: string,
  valid: readonly Name[],
): (text: string) => readonly Name[] {
  return (text) => {
    const names = text.split(',') as Name[];
    const unknown = names.find((name) => !valid.includes(name));
    if (unknown !== undefined) throw unknownName(noun, unknown, valid);
    return [...new Set(names)];
  };
}

const EDITS_MAX = 3;
const PREFIX_LENGTH_MIN = 3;

/** Returns the name that `typed` misspells or abbreviates; undefined if none is close. */
export function closest(typed: string, names: readonly string[]): string | undefined {
  const word = typed.toLowerCase();
  const editsMax = Math.min(EDITS_MAX, Math.floor(word.length / 3));
  const [nearest] = names
    .filter((name) => Math.abs(name.length - word.length) <= editsMax)
    .map((name) => ({ name, edits: editDistance(word, name.toLowerCase()) }))
    .filter(({ edits }) => edits <= editsMax)
    .sort((a, b) => a.edits - b.edits);
  if (nearest !== undefined || word.length < PREFIX_LENGTH_MIN) return nearest?.name;
  const longer = names.filter((name) => name.startsWith(word));
  return longer.length === 1 ? longer[0] : undefined;
}
