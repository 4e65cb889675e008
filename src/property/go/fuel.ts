/**
 * Adds a jump counter to a Go program, because nothing else can interrupt WebAssembly that spins.
 * A count, unlike a timeout, gives the same result on every machine.
 *
 * Go compiles each function to one `loop`, through which all of its backward jumps pass. The
 * counter goes at the head of that loop, so no other instruction has to be decoded.
 */

/** Where the remaining jumps are stored. Go leaves the first 4,096 bytes of memory unused. */
export const FUEL_ADDRESS = 120;

const HEADER_BYTES = 8;
const CODE_SECTION = 10;
/** An optional copy of the stack pointer, an optional `block`, and `loop`, in hexadecimal. */
const PROLOGUE = /^(?:230021..)?(?:0240)?0340/;
const PROLOGUE_BYTES_MAX = 8;
const loadFuel = [0x41, 0, 0x28, 2, FUEL_ADDRESS];
const decrement = [0x41, 0, ...loadFuel, 0x41, 1, 0x6b, 0x36, 2, FUEL_ADDRESS];
const trapIfZero = [...loadFuel, 0x45, 0x04, 0x40, 0x00, 0x0b];
const burnFuel = Buffer.from([...decrement, ...trapIfZero]);

function leb128(value: number): readonly number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...leb128(value >>> 7)];
}

function sized(parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from(leb128(content.length)), content]);
}

/** Returns a module that traps when the number at `FUEL_ADDRESS` reaches zero. */
export function withFuel(wasm: Buffer): Buffer {
  let at = HEADER_BYTES;
  const readNumber = (): number => {
    const byte = wasm.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * readNumber();
  };
  const readEnd = (): number => readNumber() + at;
  while (readNumber() !== CODE_SECTION) at = readEnd();
  const [before, after] = [wasm.subarray(0, at), wasm.subarray(readEnd())];
  const bodies = Array.from({ length: readNumber() }, () => {
    const [end, start] = [readEnd(), at];
    // Each group of local variables has a count and a type.
    for (let fields = 2 * readNumber(); fields > 0; fields--) readNumber();
    const prologue = PROLOGUE.exec(wasm.toString('hex', at, at + PROLOGUE_BYTES_MAX))?.[0];
    const head = at + (prologue?.length ?? 0) / 2;
    at = end;
    if (prologue === undefined) return sized([wasm.subarray(start, end)]);
    return sized([wasm.subarray(start, head), burnFuel, wasm.subarray(head, end)]);
  });
  return Buffer.concat([before, sized([Buffer.from(leb128(bodies.length)), ...bodies]), after]);
}
