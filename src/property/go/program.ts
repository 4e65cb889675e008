/** Builds or loads a Go program for WebAssembly, and explains what that platform lacks. */

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { TestMistake } from '../testMistake';
import { withFuel } from './fuel';
import { GoModule } from './runtime';

const limits: readonly (readonly [RegExp, string])[] = [
  [/mmap|flock|bolt/i, 'mmap and file locks are not available: store data in plain files.'],
  [
    /\b(?:dial|listen) (?:tcp|udp|unix)|\.Sock/,
    'Sockets are not available: send messages as lines on standard output.',
  ],
  [/O_D?SYNC/, 'O_SYNC is not available: call File.Sync after writing.'],
  [/requires go >=|invalid go version/, 'The module needs a different Go toolchain.'],
];

/** Returns advice for each limit of the platform that the output of Go or of a node points to. */
export function limitsIn(output: string): readonly string[] {
  return limits.filter(([pattern]) => pattern.test(output)).map(([, advice]) => advice);
}

async function go(cwd: string, env: object, ...words: string[]): Promise<string> {
  return (await promisify(execFile)('go', words, { cwd, env: { ...process.env, ...env } })).stdout;
}

/** Go silently leaves out files that import "C", so its own error does not mention cgo. */
async function cgoAdvice(folder: string): Promise<readonly string[]> {
  const format = '-f={{if and .CgoFiles (not .Standard)}}{{.ImportPath}}{{end}}';
  const users = await go(folder, { CGO_ENABLED: '1' }, 'list', '-deps', format).catch(() => '');
  return users === '' ? [] : [`cgo is not available, but is used by: ${users.trim()}`];
}

async function build(folder: string): Promise<Buffer> {
  const scratch = mkdtempSync(join(tmpdir(), 'raft-crucible-go-'));
  const file = join(scratch, 'node.wasm');
  try {
    const target = { GOOS: 'js', GOARCH: 'wasm', CGO_ENABLED: '0' };
    await go(folder, target, 'build', '-trimpath', '-buildvcs=false', '-o', file);
    return readFileSync(file);
  } catch (error) {
    const { code, stderr = String(error) } = error as { code?: unknown; stderr?: string };
    if (code === 'ENOENT')
      throw new TestMistake(`go is not on PATH: install Go to build ${folder}, or pass a .wasm`);
    const lines = [stderr.trim(), ...limitsIn(stderr), ...(await cgoAdvice(folder))];
    throw new TestMistake(`${folder} does not build for WebAssembly:\n${lines.join('\n')}`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** `path` is a `.wasm` file or the folder of a main package. */
export async function loadProgram(path: string): Promise<GoModule> {
  if (!existsSync(path)) throw new TestMistake(`the node ${path} does not exist`);
  const wasm = statSync(path).isDirectory() ? await build(path) : readFileSync(path);
  try {
    if (wasm.toString('latin1', 0, 4) !== '\0asm') throw new Error('not a WebAssembly program');
    return new GoModule(withFuel(wasm));
  } catch (error) {
    throw new TestMistake(
      `cannot run ${path}: ${(error as Error).message}. Pass the folder of a main package, or ` +
        'build it with Go 1.21 or later: GOOS=js GOARCH=wasm go build -o node.wasm',
    );
  }
}
