/**
 * Bundles the 200 files of a member, since loading them one by one is a third of its startup time.
 *
 * The single files remain for the other commands. Modules shared with `main.js` are left out of the
 * bundle, since a second copy would have its own classes and state.
 */

import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const entry = join('src', 'cli', 'commands', 'serveBundle');
const SHARED = /\/(usageError|brokenPipe|compileCache)$/;

const external = ({ path }) => ({
  path: `../../base/runtime/command/${SHARED.exec(path)[1]}`,
  external: true,
});

export function bundleMember() {
  return build({
    absWorkingDir: root,
    entryPoints: [join(root, `${entry}.ts`)],
    outfile: join(root, 'dist', `${entry}.js`),
    bundle: true,
    packages: 'external',
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    plugins: [
      { name: 'shared', setup: (plugin) => plugin.onResolve({ filter: SHARED }, external) },
    ],
  });
}
