/**
 * Random file calls run on real ext4, whose power is then cut. The same calls run behind the gate,
 * and the undo log must be able to build exactly the files that ext4 has left.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import fc from 'fast-check';

import { LoopDisk, loopDiskSkipReason } from '../processes/loopDisk';
import { FileGate, fileGateSkipReason } from './fileGate';
import { findState } from './testing/findState';
import { PERL_PRELUDE, runBehindGate } from './testing/scripts';
import { UndoLog } from './undoLog';

const PAGE = 4_096;
const O_DSYNC = 4_096;
const CALLS_MAX = 14;

/** These descriptors stay valid through renames. `$s` is file `a` again, with O_DSYNC. */
const PRELUDE = `${PERL_PRELUDE} ($c, $s) = ($b, file('a', ${O_DSYNC}));
  sub at { my $s = chr(65 + $letter++) x $_[2]; call('pwrite64', $_[0], $s, $_[2], $_[1]) }
  sub end { -s "/proc/self/fd/$_[0]" || 0 }`;

const file = fc.constantFrom('$a', '$a', '$b', '$c');
const name = fc.constantFrom("'a'", "'b'", "'c'", "'d/a'");
const pages = (min: number, max: number) => fc.integer({ min, max }).map((count) => count * PAGE);
const offset = fc.oneof(pages(0, 4), fc.integer({ min: 0, max: 4 * PAGE }), fc.nat(200));
const length = fc.oneof(pages(1, 3), fc.integer({ min: 1, max: 3 * PAGE }), fc.constant(100));

/** Returns an arbitrary of one call, whose `?` are replaced by the drawn arguments. */
function call(weight: number, text: string, ...args: fc.Arbitrary<string | number>[]) {
  const fill = (values: unknown[]) =>
    values.reduce<string>((code, value) => code.replace('?', () => String(value)), text);
  return { weight, arbitrary: fc.tuple(...args).map(fill) };
}

const calls = fc.oneof(
  call(5, 'at(?, ?, ?)', file, offset, length),
  call(4, '$f = ?; at($f, end($f), ?)', file, length),
  call(1, 'at($s, ?, ?)', offset, length),
  call(2, "call('ftruncate', ?, ?)", file, offset),
  call(1, "call('fallocate', ?, ?, ?, ?)", file, fc.constantFrom(0, 0, 1, 3), offset, length),
  call(2, '$c = file(?, ?)', name, fc.constantFrom(0, fs.constants.O_TRUNC)),
  call(2, 'rename ?, ?', name, name),
  call(1, 'link ?, ?', name, name),
  call(1, 'unlink ?', name),
  call(1, "? 'd'", fc.constantFrom('mkdir', 'mkdir', 'rmdir')),
  call(3, "call('?', ?)", fc.constantFrom('fsync', 'fdatasync'), file),
  call(1, "call('fsync', $dir)"),
  // This forces the writeback of one page, and may wait for its end.
  call(6, "call('sync_file_range', ?, ?, 4096, ?)", file, pages(0, 4), fc.constantFrom(7, 7, 2)),
);

function filesIn(directory: string) {
  const names = fs.readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  return new Map(
    names.map((one) => {
      const path = join(directory, one);
      return [one, fs.statSync(path).isFile() ? fs.readFileSync(path) : undefined];
    }),
  );
}

/** Describes each file by its runs of equal bytes, as in `a: o×100 A×4096`. */
function describeFiles(files: ReturnType<typeof filesIn>) {
  const run = (text: string) => `${text[0] === '\0' ? '0' : text[0]}×${text.length} `;
  return [...files].map(
    ([one, bytes]) => `${one}: ${bytes?.toString('latin1').replaceAll(/(.)\1*/g, run) ?? '/'}`,
  );
}

function prepare(directory: string) {
  fs.rmSync(directory, { recursive: true, force: true });
  fs.mkdirSync(directory);
  fs.writeFileSync(join(directory, 'a'), 'o'.repeat(2 * PAGE));
  fs.writeFileSync(join(directory, 'b'), 'p'.repeat(300));
  return directory;
}

describe('the journal model', () => {
  const skipReason = fileGateSkipReason() ?? loopDiskSkipReason();
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  let root: string;
  let disk: LoopDisk;

  beforeAll(async () => {
    root = fs.mkdtempSync(join(tmpdir(), 'crucible-ext4-'));
    const member = () => ({ allowExit() {}, killUnlessDown() {} }) as never;
    // A smaller disk would get blocks of 1 KiB.
    disk = await LoopDisk.create({ directory: root, sizeBytes: 600 * 2 ** 20, member });
  });
  afterAll(async () => {
    await disk?.remove();
    fs.rmSync(root, { recursive: true });
  });

  async function compare(steps: readonly string[]): Promise<void> {
    const script = `${PRELUDE} ${steps.join(';')}`;
    const cwd = prepare(join(disk.path, 'data'));
    execFileSync('sync', ['-f', cwd]);
    execFileSync('perl', ['-e', script], { cwd });
    await disk.cutPower();
    const real = filesIn(cwd);
    const data = prepare(join(root, 'data'));
    const log = new UndoLog(data);
    await runBehindGate(new FileGate(data, log), data, script);
    log.build(findState(log, data, real));
    expect(describeFiles(filesIn(data))).toEqual(describeFiles(real));
  }

  it('can build every state that ext4 leaves', () => {
    const sequences = fc.array(calls, { minLength: 1, maxLength: CALLS_MAX, size: 'max' });
    return fc.assert(fc.asyncProperty(sequences, compare), {
      numRuns: Number(process.env['PROPERTY_RUNS'] ?? 60),
      examples: [
        [["call('ftruncate', $a, 65536)", 'at($a, 0, 3)', "call('sync_file_range', $a, 0, 1, 7)"]],
        [["rename 'a', 'c'", "call('fsync', $b)"]],
        [['at($b, 300, 100)', "call('fsync', $dir)"]],
      ],
    });
  }, 7_200_000);
});
