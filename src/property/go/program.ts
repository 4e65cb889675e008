/** Builds or loads a Go program for WebAssembly, and explains why one does not build. */

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { TestMistake } from '../testMistake';
import { limitsIn } from './limits';
import { compile, type GoProgram } from './runtime';

const target = { GOOS: 'js', GOARCH: 'wasm', CGO_ENABLED: '0' };

async function go(
  cwd: string,
  env: object,
  words: readonly string[],
  signal?: AbortSignal,
): Promise<string> {
  const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Infinity, signal };
  return (await promisify(execFile)('go', words, options)).stdout;
}

interface GoPackage {
  readonly ImportPath: string;
  readonly Imports?: readonly string[];
  readonly Module?: { readonly Path: string; readonly Main?: boolean };
  readonly Error?: { readonly Err: string };
}

/** Returns the packages of a program, each after those that it imports. */
async function packagesIn(folder: string): Promise<readonly GoPackage[]> {
  const words = ['list', '-e', '-deps', '-json=ImportPath,Imports,Module,Error'];
  const objects = await go(folder, target, words).catch(() => '');
  return JSON.parse(`[${objects.replaceAll('\n}\n{', '},{')}]`) as GoPackage[];
}

/** Names each dependency that does not compile, the imports that lead to it, and the remedies. */
async function dependencyAdvice(folder: string, stderr: string): Promise<readonly string[]> {
  const packages = await packagesIn(folder);
  const pathTo = (one: GoPackage): readonly GoPackage[] => {
    const importer = packages.findLast(({ Imports }) => Imports?.includes(one.ImportPath));
    return importer === undefined || one.Module?.Main === true ? [one] : [...pathTo(importer), one];
  };
  const headings = stderr.split('\n');
  const isBroken = ({ ImportPath, Error }: GoPackage): boolean =>
    headings.includes(`# ${ImportPath}`) || Error?.Err.includes('build constraints') === true;
  return packages.filter(isBroken).flatMap((broken) => {
    const path = pathTo(broken).map(({ ImportPath }) => ImportPath);
    const module = broken.Module?.Path;
    if (path.length < 2 || module === undefined) return [];
    return [
      `The dependency ${broken.ImportPath} does not compile for GOOS=js: ` +
        `${path.join(' imports ')}.`,
      `Import ${path[1]} only in files with "//go:build !js", and write a substitute in a file ` +
        'with "//go:build js". Or add what js lacks to a copy of the module, and use that copy:',
      `go mod edit -replace ${module}=PATH_OF_THE_COPY`,
    ];
  });
}

/** Go silently leaves out files that import "C", so its own error does not mention cgo. */
async function cgoAdvice(folder: string): Promise<readonly string[]> {
  const format = '-f={{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}';
  const users = await go(folder, { CGO_ENABLED: '1' }, ['list', '-deps', format]).catch(() => '');
  return users === '' ? [] : [`cgo is not available, but is used by: ${users.trim()}`];
}

async function build(folder: string, signal: AbortSignal | undefined): Promise<Buffer> {
  const scratch = mkdtempSync(join(tmpdir(), 'raft-crucible-go-'));
  const file = join(scratch, 'node.wasm');
  try {
    await go(folder, target, ['build', '-trimpath', '-buildvcs=false', '-o', file], signal);
    return readFileSync(file);
  } catch (error) {
    signal?.throwIfAborted();
    const { code, stderr = String(error) } = error as { code?: unknown; stderr?: string };
    if (code === 'ENOENT')
      throw new TestMistake(`go is not on PATH: install Go to build ${folder}, or pass a .wasm`);
    const advice = await Promise.all([cgoAdvice(folder), dependencyAdvice(folder, stderr)]);
    const lines = [stderr.trim(), ...limitsIn(stderr, 'build'), ...advice.flat()];
    throw new TestMistake(`${folder} does not build for WebAssembly:\n${lines.join('\n')}`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** `path` is a `.wasm` file or the folder of a main package. */
export async function loadProgram(path: string, signal?: AbortSignal): Promise<GoProgram> {
  if (!existsSync(path)) throw new TestMistake(`the node ${path} does not exist`);
  const wasm = statSync(path).isDirectory() ? await build(path, signal) : readFileSync(path);
  try {
    if (wasm.toString('latin1', 0, 4) !== '\0asm') throw new Error('not a WebAssembly program');
    return compile(wasm);
  } catch (error) {
    throw new TestMistake(
      `cannot run ${path}: ${(error as Error).message}. Pass the folder of a main package, or ` +
        'build it with Go 1.21 or later: GOOS=js GOARCH=wasm go build -o node.wasm',
    );
  }
}
