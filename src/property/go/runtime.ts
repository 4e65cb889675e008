/**
 * The host side of Go's js/wasm port. It replaces the toolchain's `wasm_exec.js`, which would give
 * a program the real clock and, through any object's constructor, all of Node.js.
 *
 * Invariant: a program reaches only the own properties of the objects that its `System` provides.
 */

import { instrumented } from './instrument';

interface Exports {
  readonly mem: { readonly buffer: ArrayBuffer };
  run(argc: number, argv: number): void;
  resume(): void;
}

declare const WebAssembly: {
  Module: {
    new (bytes: Uint8Array): object;
    imports(of: object): { module: string; name: string }[];
  };
  Instance: new (module: object, imports: object) => { exports: Exports };
};

/** Stands in for a `Uint8Array`. A Latin-1 string saves allocating a buffer for each read. */
export interface Bytes {
  readonly length: number;
  text: string;
}

export interface System {
  readonly globals: object;
  readonly timers: Set<number>;
  monotonicNs(): number;
  wallNs(): number;
  randomBytes(length: number): string;
  setTimer(ms: number): number;
  write(fd: number, text: string): void;
  exit(code: number): void;
}

/** Go reserves 8 KiB at this address for its arguments and environment. */
const ARGUMENTS_ADDRESS = 4096;
const SECONDS_UNTIL_2020 = 1_577_836_800;
/** Go passes JavaScript values as NaNs, with a type in the high word and an id in the low one. */
const NAN_HEAD = 0x7ff80000;
const typeFlags: Readonly<Record<string, number>> = { object: 1, string: 2, function: 4 };
const constants: readonly unknown[] = [NaN, 0, null, true, false];
// Jest makes each access to a global slow.
const { hasOwn } = Object;
const { floor } = Math;

type Fields = Record<string, unknown>;

function own(object: unknown, name: string | number): unknown {
  return hasOwn(object as Fields, name) ? (object as Fields)[name] : undefined;
}

/** Each import finds its arguments, followed by space for its results, in 8-byte stack slots. */
const imports: Readonly<Record<string, (go: GoRuntime) => unknown>> = {
  'runtime.wasmExit': (go) => go.system.exit(go.int32(0)),
  'runtime.wasmWrite': (go) => go.system.write(go.int32(0), go.text(1)),
  'runtime.resetMemoryDataView': (go) => go.viewMemory(),
  'runtime.nanotime1': (go) => go.setInt(0, go.system.monotonicNs()),
  'runtime.walltime': (go) => {
    const ns = go.system.wallNs();
    go.setInt(0, SECONDS_UNTIL_2020 + floor(ns / 1e9));
    go.setInt(1, ns - floor(ns / 1e9) * 1e9);
  },
  'runtime.scheduleTimeoutEvent': (go) => go.setInt(1, go.system.setTimer(go.int32(0))),
  'runtime.clearTimeoutEvent': (go) => go.system.timers.delete(go.int32(0)),
  'runtime.getRandomData': (go) => go.fill(0, go.system.randomBytes(go.int32(1))),
  'syscall/js.finalizeRef': (go) => (go.values[go.int32(0)] = undefined),
  'syscall/js.stringVal': (go) => go.setValue(2, go.text(0)),
  'syscall/js.valueGet': (go) => go.setValue(3, own(go.value(0), go.text(1))),
  'syscall/js.valueSet': (go) => ((go.value(0) as Fields)[go.text(1)] = go.value(3)),
  'syscall/js.valueDelete': (go) => Reflect.deleteProperty(go.value(0) as Fields, go.text(1)),
  'syscall/js.valueIndex': (go) => go.setValue(2, own(go.value(0), go.int32(1))),
  'syscall/js.valueSetIndex': (go) => ((go.value(0) as Fields)[go.int32(1)] = go.value(2)),
  'syscall/js.valueCall': (go) => go.call(own(go.value(0), go.text(1)), 3),
  'syscall/js.valueInvoke': (go) => go.call(go.value(0), 1),
  'syscall/js.valueNew': (go) => go.call(go.value(0), 1),
  'syscall/js.valueInstanceOf': (go) => go.setInt(2, 0),
  'syscall/js.valueLength': (go) => go.setInt(1, (go.value(0) as Bytes).length),
  'syscall/js.valuePrepareString': (go) => {
    const text = String(go.value(0));
    go.setValue(1, text);
    go.setInt(2, text.length);
  },
  'syscall/js.valueLoadString': (go) => go.fill(1, go.value(0) as string),
  'syscall/js.copyBytesToGo': (go) => {
    go.setInt(4, go.fill(0, (go.value(3) as Bytes).text));
    go.setInt(5, 1);
  },
  'syscall/js.copyBytesToJS': (go) => {
    (go.value(0) as Bytes).text = go.text(1);
    go.setInt(4, go.int32(2));
    go.setInt(5, 1);
  },
};

/** A compiled program. It is plain data, so that it can be sent to other threads. */
export interface GoProgram {
  readonly compiled: object;
  /** In older releases, heap addresses may depend on how far the memory has already grown. */
  readonly isReusable: boolean;
  /** Whether it has the hooks that stall a goroutine. */
  readonly canStall: boolean;
}

export function compile(source: Uint8Array): GoProgram {
  const { wasm, canStall } = instrumented(Buffer.from(source));
  const compiled = new WebAssembly.Module(wasm);
  const isReusable = Number(/language..Go.go1\.(\d+)/s.exec(wasm.toString('latin1'))?.[1]) >= 26;
  const needed = WebAssembly.Module.imports(compiled);
  const unknown = needed.find(({ module, name }) => module !== 'gojs' || !(name in imports));
  if (unknown === undefined && needed.length > 0) return { compiled, isReusable, canStall };
  const name = unknown === undefined ? 'nothing' : `${unknown.module}.${unknown.name}`;
  throw new Error(`it imports ${name}, so it comes from a different toolchain or GOOS`);
}

const instances = new WeakMap<GoProgram, GoRuntime[]>();

/** Wiping the member's previous instance is much cheaper than creating one. */
export function instanceFor(program: GoProgram, member: number): GoRuntime {
  if (!program.isReusable) return new GoRuntime(program.compiled);
  if (!instances.has(program)) instances.set(program, []);
  return (instances.get(program)![member] ??= new GoRuntime(program.compiled));
}

/** One instance of a program. */
export class GoRuntime {
  system!: System;
  readonly exports: Exports;
  private memory!: Buffer;
  private image: Buffer | undefined;
  view!: DataView;
  values: unknown[] = [];
  /** The object from which Go takes the callback that it is resumed for. */
  private bridge: Fields = {};
  /** The address of the first stack slot of the current import. */
  private frame = 0;

  constructor(module: object) {
    const gojs: Fields = {};
    for (const [name, run] of Object.entries(imports)) {
      gojs[name] = (stackPointer: number): void => {
        this.frame = (stackPointer >>> 0) + 8;
        run(this);
      };
    }
    this.exports = new WebAssembly.Instance(module, { gojs }).exports;
    this.viewMemory();
  }

  /** Wipes the memory, and runs `main` until it blocks. `environment` lists `NAME=value`. */
  start(system: System, environment: readonly string[]): void {
    this.image ??= Buffer.from(this.memory);
    this.memory.fill(0, this.image.copy(this.memory));
    const bridge: Fields = (this.bridge = { _pendingEvent: null });
    const callBack = (id: number, ...args: unknown[]): void => {
      bridge['_pendingEvent'] = { id, args };
      this.exports.resume();
    };
    bridge['_makeFuncWrapper'] = (id: number) => callBack.bind(undefined, id);
    this.system = system;
    this.values = [...constants, system.globals, bridge];
    const words = ['node', undefined, ...environment, 'GOTRACEBACK=all', undefined];
    this.frame = ARGUMENTS_ADDRESS;
    let address = this.frame + 8 * words.length;
    for (const [slot, word] of words.entries()) {
      if (word === undefined) continue;
      this.setInt(slot, address);
      address += this.memory.write(word, address) + 1;
    }
    this.exports.run(1, ARGUMENTS_ADDRESS);
  }

  /** Makes the program panic on a malformed callback, so that it prints all its goroutines. */
  abort(): void {
    this.bridge['_pendingEvent'] = true;
    this.exports.resume();
  }

  viewMemory(): void {
    this.memory = Buffer.from(this.exports.mem.buffer);
    this.view = new DataView(this.exports.mem.buffer);
  }

  int32(slot: number): number {
    return this.view.getUint32(this.frame + 8 * slot, true);
  }

  setInt(slot: number, low: number, high = floor(low / 2 ** 32)): void {
    this.view.setUint32(this.frame + 8 * slot, low, true);
    this.view.setUint32(this.frame + 8 * slot + 4, high, true);
  }

  /** Reads a string or a byte slice. */
  text(slot: number): string {
    const address = this.int32(slot);
    return this.memory.toString('latin1', address, address + this.int32(slot + 1));
  }

  /** Copies into a byte slice, and returns the number of bytes that fit. */
  fill(slot: number, text: string): number {
    return this.memory.write(text, this.int32(slot), this.int32(slot + 1), 'latin1');
  }

  value(slot: number, frame = this.frame): unknown {
    const number = this.view.getFloat64(frame + 8 * slot, true);
    if (number === 0) return undefined;
    return number || this.values[this.view.getUint32(frame + 8 * slot, true)];
  }

  setValue(slot: number, value: unknown): void {
    const constant = constants.indexOf(value);
    if (constant !== -1) this.setInt(slot, constant, NAN_HEAD);
    else if (typeof value === 'number' || value === undefined)
      this.view.setFloat64(this.frame + 8 * slot, value ?? 0, true);
    else this.setInt(slot, this.values.push(value) - 1, NAN_HEAD | typeFlags[typeof value]!);
  }

  /** Calls a function with the slice of arguments at `slot`. Go receives what it throws. */
  call(target: unknown, slot: number): void {
    const args: unknown[] = [];
    for (let i = 0; i < this.int32(slot + 1); i++) args.push(this.value(i, this.int32(slot)));
    try {
      this.setValue(slot + 3, (target as (...args: unknown[]) => unknown)(...args));
      this.setInt(slot + 4, 1);
    } catch (error) {
      this.setValue(slot + 3, error);
      this.setInt(slot + 4, 0);
    }
  }
}
