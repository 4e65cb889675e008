/** Finds symbols in a 64-bit, little-endian ELF file. */

/** Returns exactly these bytes of a file. */
export type Read = (position: number, length: number) => Buffer;

const MAGIC = '\u007FELF\u0002\u0001';
const SHARED_OBJECT = 3;
const SYMBOL_TABLE = 2;
const sizes = { header: 64, section: 64, symbol: 24 };

export interface Symbols {
  readonly addresses: ReadonlyMap<string, number>;
  /** The entry point, if the program is position-independent and so moves when it is loaded. */
  readonly movableEntry: number | undefined;
}

/** Every address and file offset of a program fits into 48 bits. */
export function addressAt(bytes: Buffer, offset: number): number {
  return bytes.readUIntLE(offset, 6);
}

/** Returns undefined for another kind of file, and for a stripped one. */
export function symbolsOf(read: Read, names: readonly string[]): Symbols | undefined {
  const header = read(0, sizes.header);
  if (!header.toString('latin1').startsWith(MAGIC)) return undefined;
  const sections = Array.from({ length: header.readUInt16LE(60) }, (_, i) =>
    read(addressAt(header, 40) + i * sizes.section, sizes.section),
  );
  const table = sections.find((section) => section.readUInt32LE(4) === SYMBOL_TABLE);
  if (table === undefined) return undefined;
  const contentOf = (section: Buffer): Buffer =>
    read(addressAt(section, 24), addressAt(section, 32));
  const [symbols, strings] = [contentOf(table), contentOf(sections[table.readUInt32LE(40)]!)];
  const addresses = new Map<string, number>();
  for (let at = 0; at < symbols.length; at += sizes.symbol) {
    const start = symbols.readUInt32LE(at);
    const name = strings.toString('latin1', start, strings.indexOf(0, start));
    if (names.includes(name)) addresses.set(name, addressAt(symbols, at + 8));
  }
  const isMovable = header.readUInt16LE(16) === SHARED_OBJECT;
  return { addresses, movableEntry: isMovable ? addressAt(header, 24) : undefined };
}
