/** Loads the native LMDB module, with a one-line error on platforms that have no binary. */

import type * as Engine from 'lmdb';

export type Lmdb = Pick<typeof Engine, 'open'> & { readonly allDbs?: Map<string, unknown> };

/* oxlint-disable typescript/no-require-imports -- loaded when it is wanted, not before */
/** Returns the LMDB module, or the reason why it cannot be loaded. */
export async function loadLmdb(
  // Uses require(), because import() is unavailable inside a VM context such as Jest's.
  load: () => Promise<Lmdb> = () => Promise.resolve(require('lmdb') as Lmdb),
): Promise<Lmdb | { readonly missing: string }> {
  try {
    return await load();
  } catch (error) {
    const reason = (error as Error).message.split('\n')[0];
    const platform = `${process.platform}-${process.arch}`;
    return { missing: `lmdb has no binary that loads on ${platform}: ${reason}` };
  }
}
