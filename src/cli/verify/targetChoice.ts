/** Decides which store a command tests, from its operands, `--target` and `--endpoints`. */
import type { Command } from 'commander';
import { Mistake, withoutFlag, withoutOperand, type Correction } from '../usage/mistake';
import { canonicalTarget, endpointsIn } from './targetSpelling';
import type { Flags } from '../flags';

/** As in etcdctl, repeating `--endpoints` adds to the list. */
export const endpointsFlag = {
  '--endpoints <urls>': {
    help: 'client addresses of a live cluster, as for etcdctl: HOST:PORT,HOST:PORT',
    parse: (text: string, earlier: readonly string[] = []) => [...earlier, ...endpointsIn(text)],
  },
} satisfies Flags;

interface NamedStore {
  /** The words that name the store, for an error message. */
  readonly typed: string;
  readonly target: string;
  readonly remove: Correction;
}

/**
 * Returns the target in its `kind:argument` form; undefined if the command line names none.
 * @throws Mistake if it names several, since choosing one could test the wrong cluster.
 */
export function chosenTarget(
  command: Command,
  operands: readonly string[],
  parseOperand: (text: string) => string = canonicalTarget,
): string | undefined {
  const { target, endpoints } = command.opts<{ target: string; endpoints?: readonly string[] }>();
  const stores: NamedStore[] = [];
  if (endpoints !== undefined) {
    const [list, remove] = [endpoints.join(','), withoutFlag('--endpoints')];
    stores.push({ typed: `--endpoints ${list}`, target: `endpoints:${list}`, remove });
  }
  if (command.getOptionValueSource('target') === 'cli') {
    const remove = withoutFlag('--target');
    stores.push({ typed: `--target ${target}`, target: canonicalTarget(target), remove });
  }
  for (const typed of operands) {
    stores.push({ typed, target: parseOperand(typed), remove: withoutOperand(typed) });
  }
  if (new Set(stores.map((store) => store.target)).size > 1) throw conflictOf(stores);
  return stores[0]?.target;
}

function conflictOf(stores: readonly NamedStore[]): Mistake {
  const without = (removed: readonly NamedStore[]): Correction => {
    return (words) => removed.reduce((rest, { remove }) => remove(rest), words);
  };
  if (stores.every(({ target }) => target.startsWith('endpoints:'))) {
    const urls = stores.flatMap(({ target }) => endpointsIn(target));
    return new Mistake('list all endpoints in one place, separated by commas', (words) => [
      ...without(stores)(words),
      '--endpoints',
      [...new Set(urls)].join(','),
    ]);
  }
  const names = stores.map(({ typed }) => `"${typed}"`).join(' and ');
  return new Mistake(
    `${names} name different stores, but a run tests only one`,
    ...stores.map((kept) => without(stores.filter((store) => store !== kept))),
  );
}
