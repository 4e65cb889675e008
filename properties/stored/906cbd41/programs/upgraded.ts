// A helper for 906cbd41, after the one change that docs/migrating.md asks for: the cast.
// No type of `links` serves it without that. The program of 704baa3e reads `links` as one of two
// strings, and that of 906cbd41 assigns an arbitrary to it. Only `any` allows both, and a `switch`
// on `any` is never exhaustive.
import type { StoreOptions } from 'raft-crucible/property';

export function title({ links = 'ordered' }: StoreOptions<unknown, unknown>): string {
  if (typeof links !== 'string') return 'drawn links';
  switch (links as 'ordered' | 'unordered') {
    case 'ordered':
      return 'TCP';
    case 'unordered':
      return 'UDP';
  }
}
