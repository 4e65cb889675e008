/**
 * Replaces the compiled `index.js` of `models` and `src/history` with bundles. Loading their 200
 * files one by one takes a quarter of the time that `crucible check` needs for a small history.
 *
 * The single files remain for direct imports. They are pure, so a second copy is harmless except
 * for `instanceof`, which is why the shared error classes are left out of the bundles.
 */

import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const sharedModules = ['src/history/errors', 'models/modelError'].map((path) => join(root, path));

function bundle(folder) {
  const sourceDir = join(root, folder);
  const resolve = ({ path, resolveDir }) => {
    const target = join(resolveDir, path);
    if (`${target}${sep}`.startsWith(`${sourceDir}${sep}`) && !sharedModules.includes(target))
      return undefined;
    return { path: `./${relative(sourceDir, target).replaceAll(sep, '/')}`, external: true };
  };
  return build({
    absWorkingDir: root,
    entryPoints: [join(sourceDir, 'index.ts')],
    outfile: join(root, 'dist', folder, 'index.js'),
    bundle: true,
    platform: 'node',
    target: 'node26',
    sourcemap: true,
    plugins: [{ name: 'one folder', setup: (api) => api.onResolve({ filter: /^\./ }, resolve) }],
  });
}

export const bundleJudge = () => Promise.all(['models', 'src/history'].map(bundle));
