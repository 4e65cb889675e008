/**
 * Caches the compiled code of a large bundle beside it, because a test run starts hundreds of
 * members. Node has such a cache of its own only from version 22.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire, Module } from 'node:module';
import { dirname } from 'node:path';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

const CHECKSUM_BYTES = 4;
const PARAMETERS = 'exports, require, module, __filename, __dirname';

/** The scripts that had no valid cache, with the checksum of their source. */
const uncached = new Map<string, { readonly script: Script; readonly sourceSum: number }>();

/** Loads a CommonJS file into `require.cache`, unless it is there already or is not compiled. */
export function preloadCached(filename: string): void {
  const requireHere = createRequire(filename);
  if (!filename.endsWith('.js') || filename in requireHere.cache) return;
  const source = readFileSync(filename);
  const sourceSum = crc32(source);
  const cacheFile = `${filename}.${process.version}-${process.arch}.cache`;
  const cachedData = readCache(cacheFile, sourceSum);
  const wrapped = `(function (${PARAMETERS}) {${String(source)}\n})`;
  const script = new Script(wrapped, { filename, ...(cachedData && { cachedData }) });
  if (cachedData === undefined) uncached.set(cacheFile, { script, sourceSum });
  const module = Object.assign(new Module(filename), { filename });
  const run = script.runInThisContext() as (...args: unknown[]) => void;
  run.call(module.exports, module.exports, requireHere, module, filename, dirname(filename));
  requireHere.cache[filename] = Object.assign(module, { loaded: true });
}

/** V8 compares only the length of the source, and would crash on a damaged cache. */
function readCache(file: string, sourceSum: number): Buffer | undefined {
  try {
    const bytes = readFileSync(file);
    const code = bytes.subarray(CHECKSUM_BYTES);
    return bytes.readUInt32LE() === crc32(code, sourceSum) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Saves all code that was compiled so far. Call it before a V8 flag is set, which voids it. */
export function saveCompileCache(): void {
  for (const [file, { script, sourceSum }] of uncached) {
    const temporary = `${file}.${process.pid}`;
    try {
      // Try the directory first, so that a read-only installation does not pay for serializing.
      writeFileSync(temporary, '');
      const code = script.createCachedData();
      const checksum = Buffer.alloc(CHECKSUM_BYTES);
      checksum.writeUInt32LE(crc32(code, sourceSum));
      writeFileSync(temporary, Buffer.concat([checksum, code]));
      renameSync(temporary, file);
    } catch {
      // Without a cache, the next start compiles the code again.
    }
  }
  uncached.clear();
}
