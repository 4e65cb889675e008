/**
 * Intercepts the file system calls of one unmodified member, across its restarts.
 *
 * The member runs as the child of gate.pl, which Perl can run without root or a compiler. The gate
 * stops a thread before its call, and does not see writes through mmap or io_uring. Invariant: no
 * call stays blocked once its handler is removed, and the member dies with the runner.
 */
import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { constants, release } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';

import { packageDirectory } from '../../../../src/base/runtime/packageDirectory';
import type { FileCallHandler, FileCallKind } from '../intercepted';
import { TargetError, type Capability } from '../target';
import { programEnvironment } from '../processes/programEnvironment';
import { filterArguments, isSupportedArchitecture, type SystemCallName } from './filter';
import type { HeldCall } from './heldCall';
import { UndoLog } from './undoLog';

/** Keeps Perl from writing warnings about a missing locale into the member's log. */
export const gateEnvironment = { PERL_BADLANG: '0' } as const;
/** The first kernel that can let an intercepted call proceed. */
const KERNEL_MIN = '5.5';

function scriptArguments(hasLog = false): readonly string[] {
  const script = join(packageDirectory(), 'chaos/cluster/targets/fileCalls/gate.pl');
  return isSupportedArchitecture(process.arch)
    ? [script, ...filterArguments(process.arch, hasLog)]
    : [];
}

let probed: { readonly skipReason: string | undefined } | undefined;

/** Returns why file system calls cannot be intercepted on this machine; undefined if they can. */
export function fileGateSkipReason(): string | undefined {
  const need = 'intercepting file system calls needs';
  if (process.platform !== 'linux') return `${need} Linux`;
  if (!isSupportedArchitecture(process.arch)) return `${need} x86-64 or arm64`;
  if (release().localeCompare(KERNEL_MIN, 'en', { numeric: true }) < 0)
    return `${need} Linux ${KERNEL_MIN} or newer`;
  if (probed === undefined) {
    const env = programEnvironment(gateEnvironment);
    const { error, status, stderr } = spawnSync('perl', scriptArguments(), { env });
    const denied = `${need} seccomp notifications (${String(stderr).trim()})`;
    probed = { skipReason: error ? `${need} perl` : status === 0 ? undefined : denied };
  }
  return probed.skipReason;
}

/** Replaces what differs between runs in a file name, and the separators of a point's name. */
export function maskedName(file: string): string {
  const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;
  const masked = file.replaceAll(uuid, 'N').replaceAll(/[\da-f]{8,}|\d+/gi, 'N');
  return masked.replace(/ \(deleted\)$/, '.deleted').replaceAll(/[^\w./-]/g, '_');
}

/** Returns a member's gate, if it gets one. It keeps a log where no loop disk can lose power. */
export function gateFor(
  dataDirectory: string,
  capabilities: ReadonlySet<Capability>,
  ignoresSyncs = false,
): FileGate | undefined {
  if (!capabilities.has('fileCalls')) return undefined;
  if (!capabilities.has('power') || capabilities.has('disk')) return new FileGate(dataDirectory);
  return new FileGate(dataDirectory, new UndoLog(dataDirectory, { ignoresSyncs }));
}

/** Returns why the gate may miss writes and syncs after this call, if it may. */
function blindReasonOf({ name, kind }: HeldCall): string | undefined {
  if (kind === 'denied') return 'the kernel does not let other processes inspect the store';
  if (kind !== 'async') return undefined;
  return `the store uses ${name === 'io_submit' ? name : 'io_uring'}, whose calls cannot be seen`;
}

export class FileGate {
  /** Why some of the member's calls cannot be seen, if so. */
  blindReason: string | undefined;
  private handler: FileCallHandler | undefined;
  private socket: Duplex | undefined;
  /** For each call that waits, the function that lets it proceed. */
  private readonly waiting = new Set<() => void>();

  /** The parent of `dataDirectory` must exist when the member starts. */
  constructor(
    private readonly dataDirectory: string,
    readonly log?: UndoLog,
  ) {}

  /** Returns the words that precede a member's command line. */
  prefix(): readonly string[] {
    const { dataDirectory } = this;
    const realPath = join(realpathSync(dirname(dataDirectory)), basename(dataDirectory));
    const isWatched = String(Number((this.handler ?? this.log) !== undefined));
    return ['perl', ...scriptArguments(this.log !== undefined), isWatched, realPath];
  }

  /** Connects to a gate that was just started with `socket` as its descriptor 3. */
  attach(socket: Duplex): void {
    this.socket = socket;
    this.log?.onStart();
    // The socket breaks whenever the member is killed.
    socket.on('error', () => undefined);
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => this.receive(socket, line));
  }

  /** Must be called once all of the member's processes have exited. */
  detach(): void {
    this.socket = undefined;
    this.waiting.clear();
    this.log?.onExit();
  }

  /** Passes each call to `handler`, until the returned function is called. */
  intercept(handler: FileCallHandler): () => void {
    if (this.handler) throw new TargetError('wrongState', 'file calls are already intercepted');
    this.handler = handler;
    this.socket?.write('watch 1\n');
    return () => {
      if (this.handler !== handler) return;
      this.handler = undefined;
      if (this.log === undefined) this.socket?.write('watch 0\n');
      for (const proceed of this.waiting) proceed();
    };
  }

  private receive(socket: Duplex, line: string): void {
    const [id, name, kind = '', previous, thread, args = '', dataEnd, hex] = line.split(' ');
    const paths = hex?.split(',').map((path) => Buffer.from(path, 'hex')) ?? [];
    const file = paths.findLast(({ length }) => length > 0)?.toString();
    // A gate that was killed may have sent half a line.
    if (file === undefined || socket !== this.socket) return;
    const call: HeldCall = {
      name: name as SystemCallName,
      kind,
      file: maskedName(file),
      thread: Number(thread),
      args: args.split(',').map(Number),
      // A call that has waited may write into the holes after the gate has looked.
      dataEnd: this.handler ? Infinity : Number(dataEnd),
      paths: paths.map((path) => path.toString('latin1')),
    };
    const respond = (errno: number): void => {
      if (!this.waiting.delete(proceed)) return;
      this.log?.record(call, errno !== 0);
      socket.write(`${id} ${errno}\n`);
    };
    const proceed = (): void => respond(0);
    this.waiting.add(proceed);
    const blindReason = blindReasonOf(call);
    this.blindReason ??= blindReason;
    if (blindReason) this.log?.giveUp(blindReason);
    if (this.handler === undefined || blindReason || kind === 'map') return proceed();
    this.handler({
      call: kind.replace('-header', '') as FileCallKind,
      file,
      point: `${kind}:${call.file}:${previous}`,
      prevents: (state) => this.log?.prevents(call, state) ?? false,
      proceed,
      fail: (error) => respond(constants.errno[error]),
    });
  }
}
