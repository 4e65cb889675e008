/** Builds the seccomp filter that stops a thread at each call that changes or syncs a file. */
import type { FileCallKind } from '../intercepted';

type Architecture = 'x64' | 'arm64';

interface SystemCall extends Partial<Readonly<Record<Architecture, number>>> {
  /**
   * Three kinds are no crash points: `map` and `async` allow writes that the gate cannot see, and
   * `signal` installs a handler that may interrupt a held call.
   */
  readonly kind: FileCallKind | 'map' | 'async' | 'signal';
  /**
   * The meaning of each argument. `f` is the file's descriptor, `s` that of a source, and `d` that
   * of a directory. `p` is a path, and `P` one whose last link is followed. `o` is an offset, `O`
   * points to one, and `S` to the source's. `n` is a length, or the number of the buffers at `v`.
   * `c` holds the flags of `open`, `h` points to them, and `w` holds those of a write.
   */
  readonly layout: string;
  /** The call is stopped only if this argument has any of the `bits`, or one of the `values`. */
  readonly only?: {
    readonly argument: number;
    readonly bits?: number;
    readonly values?: readonly number[];
  };
}

/** O_CREAT or O_TRUNC. */
const changingOpen = (argument: number) => ({ argument, bits: 0x240 });
/** FICLONE and FICLONERANGE. */
const cloning = { argument: 1, values: [0x40049409, 0x4020940d] };
/** Any descriptor but 1 and 2. */
const notOutput = { argument: 0, bits: 0xfffffffc, values: [0, 3] };
const msSync = { argument: 2, bits: 4 };
const mapShared = { argument: 3, bits: 1 };
const newAction = { argument: 1, bits: 0xffffffff };

/** The numbers are those of the kernel's tables. arm64 has only the `*at` form of each call. */
export const systemCalls = {
  write: { kind: 'write', layout: 'f.n', x64: 1, arm64: 64 },
  writev: { kind: 'write', layout: 'fvn', x64: 20, arm64: 66 },
  pwrite64: { kind: 'write', layout: 'f.no', x64: 18, arm64: 68 },
  pwritev: { kind: 'write', layout: 'fvno', x64: 296, arm64: 70 },
  pwritev2: { kind: 'write', layout: 'fvno.w', x64: 328, arm64: 287 },
  sendfile: { kind: 'write', layout: 'fsSn', x64: 40, arm64: 71 },
  splice: { kind: 'write', layout: 'sSfOn', x64: 275, arm64: 76 },
  copy_file_range: { kind: 'write', layout: 'sSfOn', x64: 326, arm64: 285 },
  ioctl: { kind: 'write', layout: 'f', only: cloning, x64: 16, arm64: 29 },
  fsync: { kind: 'sync', layout: 'f', x64: 74, arm64: 82 },
  fdatasync: { kind: 'sync', layout: 'f', x64: 75, arm64: 83 },
  sync_file_range: { kind: 'sync', layout: 'f', x64: 277, arm64: 84 },
  sync: { kind: 'sync', layout: '', x64: 162, arm64: 81 },
  syncfs: { kind: 'sync', layout: '', x64: 306, arm64: 267 },
  msync: { kind: 'sync', layout: '', only: msSync, x64: 26, arm64: 227 },
  truncate: { kind: 'truncate', layout: 'P', x64: 76, arm64: 45 },
  ftruncate: { kind: 'truncate', layout: 'f', x64: 77, arm64: 46 },
  fallocate: { kind: 'allocate', layout: 'f', x64: 285, arm64: 47 },
  open: { kind: 'create', layout: 'Pc', only: changingOpen(1), x64: 2 },
  creat: { kind: 'create', layout: 'P', x64: 85 },
  openat: { kind: 'create', layout: 'dPc', only: changingOpen(2), x64: 257, arm64: 56 },
  openat2: { kind: 'create', layout: 'dPh', x64: 437, arm64: 437 },
  rename: { kind: 'rename', layout: 'pp', x64: 82 },
  renameat: { kind: 'rename', layout: 'dpdp', x64: 264, arm64: 38 },
  renameat2: { kind: 'rename', layout: 'dpdp', x64: 316, arm64: 276 },
  link: { kind: 'link', layout: 'pp', x64: 86 },
  linkat: { kind: 'link', layout: 'dpdp', x64: 265, arm64: 37 },
  symlink: { kind: 'link', layout: '.p', x64: 88 },
  symlinkat: { kind: 'link', layout: '.dp', x64: 266, arm64: 36 },
  unlink: { kind: 'delete', layout: 'p', x64: 87 },
  rmdir: { kind: 'delete', layout: 'p', x64: 84 },
  unlinkat: { kind: 'delete', layout: 'dp', x64: 263, arm64: 35 },
  mkdir: { kind: 'mkdir', layout: 'p', x64: 83 },
  mkdirat: { kind: 'mkdir', layout: 'dp', x64: 258, arm64: 34 },
  mmap: { kind: 'map', layout: '....f', only: mapShared, x64: 9, arm64: 222 },
  io_submit: { kind: 'async', layout: '', x64: 209, arm64: 2 },
  io_uring_setup: { kind: 'async', layout: '', x64: 425, arm64: 425 },
  // gate.pl knows the registers of x86-64 only, which it needs to restart a call.
  rt_sigaction: { kind: 'signal', layout: '', only: newAction, x64: 13 },
} satisfies Record<string, SystemCall>;

export type SystemCallName = keyof typeof systemCalls;

/** The kernel's id of each architecture, and the calls that gate.pl makes, in its order. */
const architectures = {
  x64: { audit: 0xc000003e, ownCalls: [157, 317, 16, 46, 47, 61, 14, 289, 101] },
  arm64: { audit: 0xc00000b7, ownCalls: [167, 277, 29, 211, 212, 260, 135, 74, 117] },
} as const;

export function isSupportedArchitecture(name: string): name is Architecture {
  return Object.hasOwn(architectures, name);
}

/** An instruction of classic BPF. A jump skips that many instructions. */
type Instruction = readonly [code: number, ifTrue: number, ifFalse: number, operand: number];

const LOAD = 0x20;
const IF_EQUAL = 0x15;
const IF_ANY_BIT = 0x45;
const RETURN = 0x06;
const allow: Instruction = [RETURN, 0, 0, 0x7fff0000];
const notify: Instruction = [RETURN, 0, 0, 0x7fc00000];
/** Offsets in the kernel's `seccomp_data`. */
const offsets = { number: 0, architecture: 4, firstArgument: 16 };

function instructionsFor(only: SystemCall['only']): readonly Instruction[] {
  if (only === undefined) return [notify];
  const { argument, bits = 0, values = [] } = only;
  return [
    [LOAD, 0, 0, offsets.firstArgument + 8 * argument],
    [IF_ANY_BIT, values.length + 1, 0, bits],
    ...values.map((value, i): Instruction => [IF_EQUAL, values.length - i, 0, value]),
    allow,
    notify,
  ];
}

function encode([code, ifTrue, ifFalse, operand]: Instruction): string {
  const bytes = Buffer.alloc(8);
  bytes.writeUInt16LE(code, 0);
  bytes.writeUInt8(ifTrue, 2);
  bytes.writeUInt8(ifFalse, 3);
  bytes.writeUInt32LE(operand, 4);
  return bytes.toString('hex');
}

/**
 * Returns the first three arguments of gate.pl: the filter, its own calls, and the gated calls. Log
 * lines pass at once, unless an undo log must know whether the output goes to a data file.
 */
export function filterArguments(architecture: Architecture, hasLog = false): readonly string[] {
  const { audit, ownCalls } = architectures[architecture];
  const calls = Object.entries<SystemCall>(systemCalls).filter(
    ([, call]) => call[architecture] !== undefined,
  );
  const program: readonly Instruction[] = [
    [LOAD, 0, 0, offsets.architecture],
    [IF_EQUAL, 1, 0, audit],
    allow,
    [LOAD, 0, 0, offsets.number],
    ...calls.flatMap(([name, call]): readonly Instruction[] => {
      const body = instructionsFor(name === 'write' && !hasLog ? notOutput : call.only);
      return [[IF_EQUAL, 0, body.length, call[architecture]!], ...body];
    }),
    allow,
  ];
  return [
    program.map(encode).join(''),
    ownCalls.join(),
    calls.map(([name, call]) => `${call[architecture]}:${name}:${call.kind}:${call.layout}`).join(),
  ];
}
