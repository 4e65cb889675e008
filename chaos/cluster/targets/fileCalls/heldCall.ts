/** Reads what a call is about to do, from its arguments and from /proc, while its thread waits. */
import { closeSync, constants, openSync, readFileSync, readSync, statSync } from 'node:fs';

import { MIB } from '../../../../src/base/helpers/sizes';
import { systemCalls, type SystemCallName } from './filter';

export interface HeldCall {
  readonly name: SystemCallName;
  /** The first part of its crash point, such as `write-header`. */
  readonly kind: string;
  /** The masked name of its file. */
  readonly file: string;
  readonly thread: number;
  readonly args: readonly number[];
  /** The offset from which its file has only holes; infinite if that is not known. */
  readonly dataEnd: number;
  /** Its paths within the data directory, one character for each byte; empty if outside. */
  readonly paths: readonly string[];
}

interface Write {
  readonly from: number;
  readonly to: number;
  /** The sync that the call includes, because of O_DSYNC, O_SYNC or their forms for one call. */
  readonly sync: 'data' | 'full' | undefined;
  /** Whether the call names its offset. If not, another thread's write may move it. */
  readonly isPlaced: boolean;
}

const RWF_DSYNC = 2;
const RWF_SYNC = 4;
const RWF_APPEND = 16;
const IOV_MAX = 1_024;
/** The most that a pipe holds, and so that one call can move out of it. */
const PIPE_BYTES = MIB;
const scratch = Buffer.alloc(16 * IOV_MAX);

/** Returns the argument that has one of these letters in the call's layout. */
export function argumentOf({ name, args }: HeldCall, letters: string): number | undefined {
  return args[systemCalls[name].layout.split('').findIndex((one) => letters.includes(one))];
}

/** Returns a path to the file behind a descriptor of the call, even if that file is deleted. */
export function descriptorPath(call: HeldCall, letter = 'f'): string {
  return `/proc/${call.thread}/fd/${argumentOf(call, letter)}`;
}

/** Once an exiting thread has released its memory, only root may read its files in /proc. */
export function isDeniedByExit({ code, path }: NodeJS.ErrnoException): boolean {
  const folder = /^\/proc\/\d+\//.exec(String(path))?.[0];
  if (code !== 'EACCES' || folder === undefined) return false;
  try {
    return !readFileSync(`${folder}status`, 'latin1').includes('VmSize:');
  } catch {
    return true;
  }
}

/** The result is valid until the next read. */
function readProc({ thread }: HeldCall, file: string, position: number, length: number): Buffer {
  const descriptor = openSync(`/proc/${thread}/${file}`, 'r');
  try {
    return scratch.subarray(0, readSync(descriptor, scratch, 0, length, position));
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the flags of a descriptor, and the offset at `pointerLetter` or else its own. */
function stateOf(call: HeldCall, letter: string, pointerLetter: string) {
  const info = readProc(call, `fdinfo/${argumentOf(call, letter)}`, 0, 64).toString('latin1');
  const [, position, , octal = ''] = info.split(/\s+/);
  const pointer = argumentOf(call, pointerLetter);
  const pointed = pointer ? readProc(call, 'mem', pointer, 8) : undefined;
  const offset = pointed?.length ? pointed.readUIntLE(0, 6) : Number(position);
  return { offset, flags: Number.parseInt(octal, 8) };
}

function lengthOf(call: HeldCall): number {
  const count = argumentOf(call, 'n')!;
  const vectors = argumentOf(call, 'v');
  if (argumentOf(call, 's') !== undefined) {
    const source = statSync(descriptorPath(call, 's'));
    const left = source.isFile() ? source.size - stateOf(call, 's', 'S').offset : PIPE_BYTES;
    return Math.min(count < 0 ? Infinity : count, left);
  }
  if (vectors === undefined) return count;
  const bytes = readProc(call, 'mem', vectors, 16 * Math.min(count, IOV_MAX));
  let length = 0;
  for (let at = 8; at < bytes.length; at += 16) length += bytes.readUInt32LE(at);
  return length;
}

/** Describes a write to a file of this size. The call may write less. */
export function writeOf(call: HeldCall, size: number): Write {
  const { offset, flags } = stateOf(call, 'f', 'O');
  const given = argumentOf(call, 'o') ?? -1;
  const own = argumentOf(call, 'w') ?? 0;
  const isAppend = flags & constants.O_APPEND || own & RWF_APPEND;
  const from = isAppend ? size : given < 0 ? offset : given;
  const isFull = (flags & constants.O_SYNC) === constants.O_SYNC || own & RWF_SYNC;
  const sync = isFull ? 'full' : flags & constants.O_DSYNC || own & RWF_DSYNC ? 'data' : undefined;
  return { from, to: from + lengthOf(call), sync, isPlaced: !isAppend && given >= 0 };
}

/** Returns the inode numbers of the files in the address range of an msync. */
export function inodesInRange({ thread, args: [address = 0, length = 0] }: HeldCall): bigint[] {
  const maps = readFileSync(`/proc/${thread}/maps`, 'latin1');
  return [...maps.matchAll(/^(\w+)-(\w+) \S+ \S+ \S+ (\d+)/gm)]
    .filter(([, from, to]) => Number(`0x${from}`) < address + length && Number(`0x${to}`) > address)
    .map((match) => BigInt(match[3]!));
}
