/**
 * Reads the coverage of a running program that was built with `go build -cover`. Go writes its
 * counters only at a normal exit, which a killed member never has, so they come from its memory.
 */
import { closeSync, openSync, readFileSync, readlinkSync, readSync } from 'node:fs';

import { addressAt, symbolsOf, type Read, type Symbols } from './elf';

/** The blocks of each function of a package, as in a profile: `FILE:1.2,3.4 STATEMENTS`. */
type Package = readonly (readonly string[])[];

const counterSymbols = ['runtime.covctrs', 'runtime.ecovctrs'];
/** The list of instrumented packages has moved in Go 1.23. */
const listSymbols = ['internal/coverage/rtcov.Meta', 'runtime.covMeta'];
const sizes = { listEntry: 64, packageHeader: 44, auxiliaryEntry: 16 };
const AT_ENTRY = 9;

function withFile<T>(path: string, use: (read: Read) => T): T {
  const descriptor = openSync(path, 'r');
  try {
    return use((position, length) => {
      const bytes = Buffer.allocUnsafeSlow(length);
      if (readSync(descriptor, bytes, 0, length, position) < length)
        throw new Error(`${path} has ended`);
      return bytes;
    });
  } finally {
    closeSync(descriptor);
  }
}

/** The header is followed by the offset of each function, and then by a table of strings. */
function parsePackage(bytes: Buffer): Package {
  const functionCount = bytes.readUInt32LE(sizes.packageHeader - 4);
  let at = sizes.packageHeader + 4 * functionCount;
  const next = (): number => {
    const byte = bytes.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * next();
  };
  const strings = Array.from({ length: next() }, () => {
    const length = next();
    return bytes.toString('utf8', at, (at += length));
  });
  return Array.from({ length: functionCount }, (_, i) => {
    at = bytes.readUInt32LE(sizes.packageHeader + 4 * i);
    const [length, , file] = [next(), next(), strings[next()]];
    return Array.from(
      { length },
      () => `${file}:${next()}.${next()},${next()}.${next()} ${next()}`,
    );
  });
}

/** Returns how far the kernel has moved a position-independent program. */
function shiftOf(pid: number, { movableEntry }: Symbols): number {
  if (movableEntry === undefined) return 0;
  const vector = readFileSync(`/proc/${pid}/auxv`);
  let at = 0;
  while (addressAt(vector, at) !== AT_ENTRY) at += sizes.auxiliaryEntry;
  return addressAt(vector, at + 8) - movableEntry;
}

export class GoCounters {
  private readonly programs = new Map<
    string,
    { symbols: Symbols | undefined; packages: Package[] }
  >();

  /** `onBlocks` gets all blocks of each package once, whether or not they have run. */
  constructor(private readonly onBlocks: (blocks: readonly string[]) => void) {}

  /** Returns the blocks that have run. @throws if the process is gone, or may not be inspected. */
  reachedIn(pid: number): readonly string[] {
    const { symbols, packages } = this.programOf(pid);
    if (symbols?.addresses.size !== counterSymbols.length + 1) return [];
    const shift = shiftOf(pid, symbols);
    const [start = 0, end = 0, list = 0] = [...counterSymbols, ...listSymbols]
      .flatMap((name) => symbols.addresses.get(name) ?? [])
      .map((address) => address + shift);
    return withFile(`/proc/${pid}/mem`, (read) => {
      // A package registers itself while the program starts, always in the same order.
      const slice = read(list, 16);
      while (packages.length < addressAt(slice, 8)) {
        const entry = read(addressAt(slice, 0) + packages.length * sizes.listEntry, 12);
        packages.push(parsePackage(read(addressAt(entry, 0), entry.readUInt32LE(8))));
        this.onBlocks(packages.at(-1)!.flat());
      }
      return blocksIn(new Uint32Array(read(start, end - start).buffer), packages);
    });
  }

  private programOf(pid: number) {
    const path = readlinkSync(`/proc/${pid}/exe`);
    if (!this.programs.has(path)) {
      const symbols = withFile(path, (read) =>
        symbolsOf(read, [...counterSymbols, ...listSymbols]),
      );
      this.programs.set(path, { symbols, packages: [] });
    }
    return this.programs.get(path)!;
  }
}

/** The counters of a function follow their count, its package (from 1) and its index there. */
function blocksIn(words: Uint32Array, packages: readonly Package[]): readonly string[] {
  const reached: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const count = words[at]!;
    const blocks = count === 0 ? undefined : packages[words[at + 1]! - 1]?.[words[at + 2]!];
    // The program may be writing these three words just now.
    if (blocks?.length !== count) continue;
    for (let i = 0; i < count; i++) if (words[at + 3 + i] !== 0) reached.push(blocks[i]!);
    at += 2 + count;
  }
  return reached;
}
