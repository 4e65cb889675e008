/**
 * Bundles the worker for one mutant with esbuild, applying the patch to each file as it is loaded.
 * Nothing on disk changes.
 */
import { readFileSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import type * as esbuild from 'esbuild';
import { packageDirectory } from '../../src/base/runtime/packageDirectory';
import { applyPatch, type Patch } from './mutant';

export const ROOT = packageDirectory();
export const PATCH_DIRECTORY = join(ROOT, 'properties', 'mutants', 'zoo');

/** Returns a file's patched source. Throws unless each edit's `find` occurs exactly once. */
export function patchedSource(patch: Patch, file: string): string {
  let source: string;
  try {
    source = readFileSync(join(ROOT, file), 'utf8');
  } catch (error) {
    throw new Error(`mutant ${patch.id}: there is no ${file}`, { cause: error });
  }
  return applyPatch(patch, file, source);
}

/** Throws unless every edit of the patch still matches its file. */
export function assertApplies(patch: Patch): void {
  for (const { file } of patch.edits) patchedSource(patch, file);
}

/** Loads esbuild lazily, because an installed package does not have it. */
function loadEsbuild(): typeof esbuild {
  // oxlint-disable-next-line typescript/no-require-imports -- loaded lazily, on purpose
  return require('esbuild') as typeof esbuild;
}

/** Resolves a package to its file, or returns the name if the package is not installed. */
function resolvePackage(name: string): string {
  try {
    return require.resolve(name);
  } catch {
    return name;
  }
}

/** Returns a CommonJS bundle of `entry` and its imports, with the patch applied if given. */
export async function bundle(entry: string, patch: Patch | undefined): Promise<string> {
  if (patch !== undefined) assertApplies(patch);
  const files = new Set(patch?.edits.map(({ file }) => file));
  const patchedFiles = new Set<string>();
  const result = await loadEsbuild().build({
    entryPoints: [join(ROOT, entry)],
    bundle: true,
    platform: 'node',
    format: 'cjs',
    target: 'node26',
    write: false,
    logLevel: 'silent',
    plugins: [
      {
        name: 'mutant',
        setup(build) {
          // lmdb stays external, because it loads a native binary from its own directory.
          build.onResolve({ filter: /^lmdb$/ }, ({ path }) => ({
            path: resolvePackage(path),
            external: true,
          }));
          if (patch === undefined) return;
          // Each match is a call from esbuild into this process, so only likely files match.
          const filter = new RegExp([...files].map((file) => basename(file)).join('|'));
          build.onLoad({ filter }, (args) => {
            const file = relative(ROOT, args.path).split(sep).join('/');
            if (!files.has(file)) return undefined;
            patchedFiles.add(file);
            return { contents: patchedSource(patch, file), loader: 'ts' };
          });
        },
      },
    ],
  });
  for (const file of files) {
    if (patchedFiles.has(file)) continue;
    throw new Error(`mutant ${patch?.id}: ${file} is not imported by ${entry}`);
  }
  return result.outputFiles[0]!.text;
}
