/** The keys of a row, and the similar keys around them that the row must leave alone. */
import { op } from '../../../src/history';
import { create } from '../../../src/etcd/kubernetes/requests';
import { ifSupported } from './assertions';
import type { RowContext } from './rowContext';

export interface KeyLayout {
  /** No other row has a key with this prefix. */
  readonly root: string;
  /** What follows the root in the row's own keys. */
  readonly folder: string;
  /** What follows it in the keys that a pattern, a collation or a loose bound would match too. */
  readonly neighbours: readonly string[];
}

export function layoutOf(number: number, isKubernetes: boolean, isAwkward: boolean): KeyLayout {
  if (isKubernetes) {
    const neighbours = isAwkward ? ['.io/a', '0/a'] : [];
    return { root: `/registry/probe${number}s`, folder: '/', neighbours };
  }
  const root = `validate/${number}/`;
  return isAwkward
    ? { root, folder: 'k_%/', neighbours: ['k_%', 'k_%0', 'kx.y/a', 'K_%/a'] }
    : { root, folder: 'k/', neighbours: [] };
}

export async function writeNeighbours(ctx: RowContext, keys: readonly string[]): Promise<void> {
  const usesPuts = ctx.settings.writeMode === 'puts';
  for (const key of keys)
    await ctx.setUp(ctx.send(usesPuts ? op.put(key, 'neighbour') : create(key, 'neighbour')));
}

/** Shows the model what has become of the row's keys and of their neighbours. */
export async function readBack(ctx: RowContext, neighbours: readonly string[]): Promise<void> {
  const reads = [ctx.all, ...neighbours.map((key) => ({ key }))];
  await Promise.all(reads.map((one) => ifSupported(ctx.read(one))));
}
