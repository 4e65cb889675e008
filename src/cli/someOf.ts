/** Names on the command line, with commas between them. */
import { InvalidArgumentError } from 'commander';

/** A parser for commander; each name counts once. */
export function someOf<Name extends string>(
  known: readonly Name[],
): (text: string) => readonly Name[] {
  return (text) => {
    const chosen = text.split(',') as Name[];
    const unknown = chosen.filter((name) => !known.includes(name));
    if (unknown.length === 0) return [...new Set(chosen)];
    throw new InvalidArgumentError(`"${unknown.join(', ')}" is not one of ${known.join(', ')}.`);
  };
}
