/**
 * Adds two things to a Go program, neither of which needs an instruction to be decoded.
 *
 * A jump counter, because nothing else can interrupt WebAssembly that spins. A count, unlike a
 * timeout, gives the same result on every machine. Go compiles each function to one `loop`, through
 * which all of its backward jumps pass, so the counter goes at the head of that loop.
 *
 * Hooks in Go's scheduler, which keep one goroutine out of the run queue when it wakes up. To the
 * program, that is a thread which the kernel does not schedule for a while.
 */

/** The addresses of the added state. Go leaves the first 4,096 bytes of memory unused. */
export const addresses = {
  /** The remaining jumps. */
  fuel: 120,
  /** Counts wake-ups down. The goroutine that brings it to zero is stalled. */
  countdown: 116,
  /** The stalled goroutine, or 0. */
  stalled: 112,
  /** Set to let the stalled goroutine run next. */
  release: 108,
} as const;

const HEADER_BYTES = 8;
const CUSTOM_SECTION = 0;
const CODE_SECTION = 10;
const FUNCTION_NAMES = 1;
/** An optional copy of the stack pointer, an optional `block`, and `loop`, in hexadecimal. */
const PROLOGUE = /^(?:230021..)?(?:0240)?0340/;
const PROLOGUE_BYTES_MAX = 8;

type Code = readonly number[];
const constant = (value: number): Code => [0x41, value];
const load = (address: number): Code => [...constant(0), 0x28, 2, address];
const store = (address: number, value: Code): Code => [...constant(0), ...value, 0x36, 2, address];
const decrement = (address: number): Code =>
  store(address, [...load(address), ...constant(1), 0x6b]);
const isZero = (value: Code): Code => [...value, 0x45];
const when = (condition: Code, ...body: Code[]): Code => [
  ...condition,
  0x04,
  0x40,
  ...body.flat(),
  0x0b,
];
const trap: Code = [0x00];
const stackPointer: Code = [0x23, 0];
/** Go passes 0 for a call, and another number when it resumes a function. */
const isCall = isZero([0x20, 0]);
/** The return address and the first argument precede the second argument, or the first result. */
const SECOND_SLOT = 16;
const returnToCaller: Code = [...stackPointer, ...constant(8), 0x6a, 0x24, 0, ...constant(0), 0x0f];

const { fuel, countdown, stalled, release } = addresses;
const burnFuel = Buffer.from([...decrement(fuel), ...when(isZero(load(fuel)), trap)]);
const holdArgument = store(stalled, [...stackPointer, 0x28, 2, SECOND_SLOT]);
const returnStalled: Code = [
  ...[...stackPointer, ...load(stalled), 0xad, 0x37, 3, SECOND_SLOT],
  ...[...stackPointer, ...constant(0), 0x3a, 0, SECOND_SLOT + 8],
  ...store(stalled, constant(0)),
  ...returnToCaller,
];

/** The code that runs at the start of these functions. */
const hooks: Readonly<Record<string, Code>> = {
  'runtime.runqput': when(
    load(countdown),
    decrement(countdown),
    when(isZero(load(countdown)), holdArgument, returnToCaller),
  ),
  'runtime.runqget': when(
    load(release),
    store(release, constant(0)),
    when(load(stalled), returnStalled),
  ),
  // A collection ends the stall, since every goroutine that allocates may wait for the collector's.
  'runtime.gcStart': [...store(countdown, constant(0)), ...store(release, constant(1))],
};

function leb128(value: number): readonly number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...leb128(value >>> 7)];
}

function sized(parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from(leb128(content.length)), content]);
}

class Reader {
  at = HEADER_BYTES;

  constructor(readonly wasm: Buffer) {}

  number(): number {
    const byte = this.wasm.readUInt8(this.at++);
    return byte < 128 ? byte : byte - 128 + 128 * this.number();
  }

  /** Reads a length, and returns the position at which that many bytes end. */
  end(): number {
    return this.number() + this.at;
  }

  text(): string {
    const end = this.end();
    return this.wasm.toString('latin1', this.at, (this.at = end));
  }
}

/** Returns the names of the functions in the order of their code; none if they were stripped. */
function functionNames(wasm: Buffer): readonly string[] {
  const reader = new Reader(wasm);
  while (reader.at < wasm.length) {
    const [section, end] = [reader.number(), reader.end()];
    if (
      section === CUSTOM_SECTION &&
      reader.text() === 'name' &&
      reader.number() === FUNCTION_NAMES
    ) {
      reader.end();
      return Array.from({ length: reader.number() }, () => {
        reader.number();
        return reader.text();
      });
    }
    reader.at = end;
  }
  return [];
}

/** Returns a module that traps when its fuel runs out, and says whether it has the hooks. */
export function instrumented(wasm: Buffer): { readonly wasm: Buffer; readonly canStall: boolean } {
  const names = functionNames(wasm);
  const reader = new Reader(wasm);
  while (reader.number() !== CODE_SECTION) reader.at = reader.end();
  const [before, after] = [wasm.subarray(0, reader.at), wasm.subarray(reader.end())];
  const count = reader.number();
  const canStall = names.length === count && Object.keys(hooks).every((f) => names.includes(f));
  const bodies = Array.from({ length: count }, (_, i) => {
    const [end, start] = [reader.end(), reader.at];
    // Each group of local variables has a count and a type.
    for (let fields = 2 * reader.number(); fields > 0; fields--) reader.number();
    const code = reader.at;
    reader.at = end;
    const prologue = PROLOGUE.exec(wasm.toString('hex', code, code + PROLOGUE_BYTES_MAX))?.[0];
    const head = code + (prologue?.length ?? 0) / 2;
    const hook = canStall && Object.hasOwn(hooks, names[i]!) ? when(isCall, hooks[names[i]!]!) : [];
    const counter = prologue === undefined ? [] : [burnFuel];
    const [locals, entry] = [wasm.subarray(start, code), wasm.subarray(code, head)];
    return sized([locals, Buffer.from(hook), entry, ...counter, wasm.subarray(head, end)]);
  });
  const section = sized([Buffer.from(leb128(count)), ...bodies]);
  return { wasm: Buffer.concat([before, section, after]), canStall };
}
