import fc from 'fast-check';

import { filterArguments } from './filter';

const NOTIFY = 0x7fc00000;
const O_CREAT = 0x40;

/** Runs the filter as the kernel does, on a call with these arguments. */
function isStopped(filterHex: string, audit: number, number: number, args: readonly number[]) {
  const data = Buffer.alloc(64);
  data.writeUInt32LE(number, 0);
  data.writeUInt32LE(audit, 4);
  args.forEach((value, i) => data.writeUInt32LE(value, 16 + 8 * i));
  const program = Buffer.from(filterHex, 'hex');
  let accumulator = 0;
  for (let at = 0; ; at += 8) {
    const [code, operand] = [program.readUInt16LE(at), program.readUInt32LE(at + 4)];
    if (code === 0x06) return operand === NOTIFY;
    if (code === 0x20) accumulator = data.readUInt32LE(operand);
    else {
      const tests: Record<number, boolean> = {
        0x15: accumulator === operand,
        0x45: (accumulator & operand) !== 0,
      };
      at += 8 * program[at + (tests[code] ? 2 : 3)]!;
    }
  }
}

describe.each([
  ['x64', 0xc000003e, { write: 1, openat: 257, fdatasync: 75, renameat: 264, sendto: 44 }],
  ['arm64', 0xc00000b7, { write: 64, openat: 56, fdatasync: 83, renameat: 38, sendto: 206 }],
] as const)('the filter for %s', (architecture, audit, numbers) => {
  const [filter, , table] = filterArguments(architecture);
  const stops = (number: number, ...args: number[]) => isStopped(filter!, audit, number, args);

  it('stops at calls that change a file, but not at log lines or at opening a file', () => {
    expect(stops(numbers.write, 7)).toBe(true);
    expect(stops(numbers.fdatasync, 7)).toBe(true);
    expect(stops(numbers.renameat)).toBe(true);
    expect(stops(numbers.openat, 0, 0, O_CREAT | 1)).toBe(true);
    expect(stops(numbers.openat, 0, 0, 2)).toBe(false);
    expect(stops(numbers.write, 2)).toBe(false);
    expect(stops(numbers.sendto, 3)).toBe(false);
  });

  it('stops only at calls that the gate can decode, whatever their arguments', () => {
    const known = new Set(table!.split(',').map((entry) => Number.parseInt(entry)));
    fc.assert(
      fc.property(fc.nat(460), fc.array(fc.nat(600), { maxLength: 6 }), (number, args) => {
        expect(stops(number, ...args) && !known.has(number)).toBe(false);
        expect(isStopped(filter!, audit + 1, number, args)).toBe(false);
      }),
      { numRuns: 2_000 },
    );
  });
});
