/**
 * Jest's global setup. It translates everything with the native TypeScript compiler, which needs a
 * tenth of the CPU time of ts-jest. `transformer.mjs` uses the output.
 */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const OUT_DIRECTORY = join(ROOT, 'node_modules', '.cache', 'precompiled');
const CONFIG = join(ROOT, 'properties', 'setup', 'tsconfig.precompile.json');
/** Up to this many changed files, ts-jest translates them faster than the compiler runs. */
const CHANGED_MAX = 100;

/** Returns the code and source map of a file, if exactly this text of it was precompiled. */
export function precompiled(text, path) {
  const output = join(OUT_DIRECTORY, relative(ROOT, path)).replace(/\.ts$/, '.js');
  try {
    const map = JSON.parse(readFileSync(`${output}.map`, 'utf8'));
    if (map.sourcesContent[0] !== text) return undefined;
    const code = readFileSync(output, 'utf8').replace(/^\/\/# sourceMappingURL=.*$/m, '');
    return { code, map: { ...map, file: path, sources: [path] } };
  } catch (error) {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  }
}

function sourcesIn(directory) {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) return path.endsWith('.ts') ? [path] : [];
    return /^(?:\..*|node_modules|dist|runs)$/.test(entry.name) ? [] : sourcesIn(path);
  });
}

function isOutdated() {
  const compiledAtMs = statSync(OUT_DIRECTORY, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const isChanged = (path) => statSync(path).mtimeMs > compiledAtMs;
  if ([CONFIG, join(ROOT, 'tsconfig.json')].some(isChanged)) return true;
  return sourcesIn(ROOT).filter(isChanged).length > CHANGED_MAX;
}

/** Another Jest may be publishing its output at the same time, and either output will do. */
function renameUnlessOvertaken(from, to) {
  try {
    renameSync(from, to);
  } catch (error) {
    if (!['ENOENT', 'ENOTEMPTY', 'EEXIST'].includes(error.code)) throw error;
  }
}

export default function precompile() {
  // No test may depend on the records that another has cached, or write to the user's cache.
  process.env.CRUCIBLE_CACHE = '';
  if (!isOutdated()) return;
  // The output appears all at once, so that an interrupted run cannot leave new source maps beside
  // old code.
  mkdirSync(dirname(OUT_DIRECTORY), { recursive: true });
  const partial = mkdtempSync(`${OUT_DIRECTORY}-`);
  const compiler = join(ROOT, 'node_modules', 'typescript7', 'bin', 'tsc');
  execFileSync(process.execPath, [compiler, '-p', CONFIG, '--outDir', partial], {
    stdio: 'inherit',
  });
  const old = `${partial}-old`;
  renameUnlessOvertaken(OUT_DIRECTORY, old);
  renameUnlessOvertaken(partial, OUT_DIRECTORY);
  for (const path of [old, partial]) rmSync(path, { recursive: true, force: true });
}
