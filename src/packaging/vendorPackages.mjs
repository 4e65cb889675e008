/**
 * Bundles three packages into `dist/node_modules`, where the compiled code resolves them first.
 *
 * As dependencies they would bring install scripts, some of which compile for minutes, and pnpm
 * fails on each. The bundles have none and lose no features: lmdb's native code comes prebuilt in
 * its platform packages, and ssh2 (for Docker over ssh://) works without it, only slower.
 */

import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const require = createRequire(import.meta.url);

/** Returns the manifest and the folder of each package that has code in a bundle. */
function packagesIn(inputs) {
  const folders = Object.keys(inputs).flatMap(
    (path) => /^(.*node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1] ?? [],
  );
  return [...new Set(folders)].sort().map((folder) => {
    return { ...JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')), folder };
  });
}

/** Returns the license notice of a package, which its license requires in a bundle. */
function noticeOf({ name, version, license, folder }) {
  const names = ['LICENSE', 'LICENSE.md', 'LICENSE.txt', 'LICENCE', 'license', 'License'];
  const file = names.map((one) => join(root, folder, one)).find(existsSync);
  const text = file === undefined ? `License: ${license}` : readFileSync(file, 'utf8');
  return `${name} ${version}\n\n${text.trim()}\n`;
}

/** Returns a CycloneDX SBOM, since scanners cannot see what a bundle contains. */
function sbomOf(packages) {
  const components = packages.map(({ name, version, folder }) => {
    const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
    return { type: 'library', 'bom-ref': folder, name, version, purl };
  });
  return { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, components };
}

async function vendor(name) {
  const { version, license } = JSON.parse(
    readFileSync(join(root, 'node_modules', name, 'package.json'), 'utf8'),
  );
  const folder = join(root, 'dist', 'node_modules', name);
  const manifest = join(folder, 'package.json');
  const sbom = join(folder, 'bom.json');
  if (
    [manifest, sbom].every(existsSync) &&
    JSON.parse(readFileSync(manifest, 'utf8')).version === version
  )
    return;
  const { build } = require('esbuild');
  mkdirSync(folder, { recursive: true });
  const { metafile } = await build({
    // Bundle the CommonJS entry, since the ESM build may need to know its own file path.
    entryPoints: [require.resolve(name)],
    outfile: join(folder, 'index.js'),
    absWorkingDir: root,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node20',
    metafile: true,
    external: ['cpu-features', '@lmdb/*', '*.node'],
    logLevel: 'error',
    minifyWhitespace: true,
    minifySyntax: true,
    legalComments: 'none',
  });
  const packages = packagesIn(metafile.inputs);
  writeFileSync(sbom, `${JSON.stringify(sbomOf(packages), undefined, 2)}\n`);
  writeFileSync(join(folder, 'LICENSES.txt'), packages.map(noticeOf).join('\n---\n\n'));
  // Write the manifest last, since its presence marks the bundle as complete.
  const packageJson = { name, version, license, main: 'index.js' };
  writeFileSync(manifest, `${JSON.stringify(packageJson, undefined, 2)}\n`);
}

for (const name of ['testcontainers', '@grpc/grpc-js', 'lmdb']) await vendor(name);
copyFileSync(
  join(root, 'src/packaging/grpcTypes.d.ts'),
  join(root, 'dist/node_modules/@grpc/grpc-js/index.d.ts'),
);
