/** Builds Go programs for tests. */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export const PRIMARY: string = join(__dirname, 'primary');

/** Defines tests that need Go, and gives them a temporary folder. */
export function describeWithGo(title: string, define: (scratch: string) => void): void {
  describe(title, () => {
    if (spawnSync('go', ['version']).status !== 0) {
      it.todo('skipped: no go on PATH');
      return;
    }
    const scratch = mkdtempSync(join(tmpdir(), 'go-node-'));
    afterAll(() => rmSync(scratch, { recursive: true }));
    define(scratch);
  });
}

export function buildGo(
  folder: string,
  file: string,
  target: object = { GOOS: 'js', GOARCH: 'wasm' },
): string {
  const env = { ...process.env, CGO_ENABLED: '0', ...target };
  execFileSync('go', ['build', '-trimpath', '-buildvcs=false', '-o', file], { cwd: folder, env });
  return file;
}
