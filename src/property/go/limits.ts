/** What Go lacks on WebAssembly or in the simulation, and what to do about it. */

import { FILE_BYTES_MAX } from './files';

type Limit = readonly [sign: RegExp, advice: string];

const NO_SOCKETS = 'Sockets are not available: send messages as lines on standard output.';
const synchronousWrites: Limit = [
  /O_D?SYNC/,
  'O_SYNC is not available: call File.Sync after writing.',
];

const buildLimits: readonly Limit[] = [
  [/mmap|flock|\bb?bolt\b/i, 'mmap and file locks are not available: store data in plain files.'],
  [/\.(?:Setsock|Sock|SO_)/, NO_SOCKETS],
  synchronousWrites,
  [
    /undefined: (?:syscall|unix)\./,
    'GOOS=js lacks most system calls: keep them in files with "//go:build !js".',
  ],
  [/requires go >=|invalid go version/, 'The module needs a different Go toolchain.'],
];

/** The signs are errors of Go's standard library. */
const runLimits: readonly Limit[] = [
  [/\b(?:dial|listen) (?:tcp|udp|unix)/, NO_SOCKETS],
  synchronousWrites,
  [
    /not implemented on js/i,
    'Symbolic links, owners, pipes and child processes are not available.',
  ],
  [/file too large/i, `A simulated file can have at most ${FILE_BYTES_MAX} bytes.`],
];

/** Returns advice for each limit that the output of the compiler, or of a node, points to. */
export function limitsIn(output: string, source: 'build' | 'run'): readonly string[] {
  const limits = source === 'build' ? buildLimits : runLimits;
  return limits.filter(([sign]) => sign.test(output)).map(([, advice]) => advice);
}
