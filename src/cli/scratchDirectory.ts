/** A temporary directory that is removed at the end of its scope, or if the command is killed. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mkdtempSync, rmSync } from 'node:fs';
import {
  rememberDirectory,
  forgetDirectory,
} from '../../chaos/cluster/targets/processes/processRegistry';

export function scratchDirectory(purpose: string): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(tmpdir(), `crucible-${purpose}-`));
  rememberDirectory(path);
  const remove = (): void => {
    rmSync(path, { recursive: true, force: true });
    forgetDirectory(path);
  };
  return { path, [Symbol.dispose]: remove };
}
