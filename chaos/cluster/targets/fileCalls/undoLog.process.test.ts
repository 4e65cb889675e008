/** Perl scripts change real files behind the gate, and a power failure undoes a part of that. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import {
  drawLosses,
  everything,
  stateNamed,
  type DiskModel,
} from '../../../../src/base/disk/crashState';
import { Random } from '../../../time/random';
import { FileGate, fileGateSkipReason } from './fileGate';
import { PERL_PRELUDE, runBehindGate } from './testing/scripts';
import { UndoLog, type UndoLogOptions } from './undoLog';

const PAGE = 4_096;
const INITIAL = 'a=aa b=b';

const skipReason = fileGateSkipReason();
describe('the undo log', () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  let root: string;
  let data: string;
  let log: UndoLog;
  let gate: FileGate;

  function reset(options?: UndoLogOptions): void {
    data = fs.mkdtempSync(join(root, 'data'));
    fs.writeFileSync(join(data, 'a'), 'a'.repeat(2 * PAGE));
    fs.writeFileSync(join(data, 'b'), 'b'.repeat(PAGE));
    log = new UndoLog(data, options);
    gate = new FileGate(data, log);
  }

  const run = (script: string) => runBehindGate(gate, data, PERL_PRELUDE + script);

  /** Lists the files, with a letter for each page. */
  function contents(): string {
    const files = fs
      .readdirSync(data, { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => {
        if (!fs.lstatSync(join(data, name)).isFile()) return name;
        const text = fs.readFileSync(join(data, name), 'latin1').replaceAll('\0', '0');
        return `${name}=${text.replaceAll(/(.)\1{0,4095}/g, '$1')}`;
      });
    return files.join(' ');
  }

  function loseAll(model: DiskModel = 'journal'): string {
    log.build({ model, losses: everything(log.unsynced(model)) });
    return contents();
  }

  beforeAll(() => (root = fs.mkdtempSync(join(tmpdir(), 'crucible-undo-'))));
  beforeEach(() => reset());
  afterEach(() => log.clear());
  afterAll(() => fs.rmSync(root, { recursive: true }));

  it.each([
    `call('copy_file_range', $a, 0, $b, pack('Q', 4096), 1 << 40, 0)`,
    `call('sendfile', $b, $a, 0, 8192)`,
    `pipe R, W; syswrite W, 'x'; call('splice', fileno R, 0, $a, 0, 1, 0)`,
    `$s = 'x' x 5000; call('writev', file('a', 1024), pack('PQPQ', $s, 5000, $s, 9), 2)`,
    `call('openat2', -100, 'c', pack('Q3', 66, 0600, 0), 24)`,
    `call('openat', -100, 'a', 513)`,
    `put($a, 0, 'x'); call('sync_file_range', $a, 0, 0, 7)`,
    `symlink 'a', 'c'`,
    `unlink 'a'; put($a, 0, 'x')`,
    `open STDOUT, '>>a'; print 'x'`,
    `put($a, 0, 'x'); chmod 0400, 'a'`,
  ])('undoes %s', async (script) => {
    await run(script);
    expect(contents()).not.toBe(INITIAL);
    expect(loseAll()).toBe(INITIAL);
  });

  it.each([
    `call('fdatasync', file('a'))`,
    `call('syncfs', $b)`,
    `call('msync', call('mmap', 0, 8192, 3, 1, $a, 0), 8192, 4)`,
    `put(file('a', 4096), 0, 'x')`,
    `link 'a', "../link$$"`,
    `rename 'a', '../a'; call('fsync', $a); rename '../a', 'a'`,
  ])('keeps a write after %s', async (script) => {
    await run(`put($a, 0, 'x'); ${script}`);
    expect(loseAll('posix')).toBe('a=xa b=b');
  });

  // The results for `journal` are those of ext4 on a loop disk.
  it.each([
    [`$c = file('c'); put($c, 0, 'x'); call('fsync', $c)`, 'a=aa b=b c=x', INITIAL],
    [`rename 'a', 'c'; put($b, 1, 'x'); call('fdatasync', $b)`, 'b=bx c=aa', 'a=aa b=bx'],
    [`rename 'a', 'b'; put($b, 0, 'x'); call('fdatasync', $b)`, 'a=aa b=x', 'a=aa b=x'],
    [`rename 'a', 'c'; call('fsync', $b)`, INITIAL, INITIAL],
    [`rename 'a', 'c'; call('fsync', $a)`, 'b=b c=aa', INITIAL],
    [`put($a, 1, 'x'); put(file('a', 4096), 0, 'y')`, 'a=ya b=b', 'a=ya b=b'],
    [`put($a, 2, 'x'); put(file('a', 4096), 3, 'y')`, 'a=aa0y b=b', 'a=aa0y b=b'],
    [`put(file('c'), 0, 'x'); rename 'c', 'd'; call('fsync', $dir)`, 'a=aa b=b d=', 'a=aa b=b d='],
  ])('follows each model after %s', async (script, journal, posix) => {
    await run(script);
    expect(loseAll()).toBe(journal);
    reset();
    await run(script);
    expect(loseAll('posix')).toBe(posix);
  });

  it.each([
    ['append:a=3-', 'a=haxy c=b d='],
    ['append:a=1-1', 'a=ha0yz c=b d='],
    ['zeros:a=3-', 'a=haxy0 c=b d='],
    ['rename:c', 'a=ha b=b'],
    ['posix,rename:c', 'a=haxyz b=b d='],
    ['posix,write-header:a=5-', 'a=haaxyz c=b d='],
  ])('builds the state %s, also after a restart', async (name, expected) => {
    await run(`rename 'b', 'c'; put($a, 2, 'xyz'); put($a, 0, 'h'); file('d')`);
    await run(`unlink 'b'`);
    log.build(stateNamed(name)!);
    expect(contents()).toBe(expected);
  });

  it.each(['truncate:a', 'posix,truncate:a'])(
    'keeps an overwrite after losing %s',
    async (name) => {
      await run(`truncate 'a', 65536; put($a, 0, 'h'); put($a, 3, 'x')`);
      log.build(stateNamed(name)!);
      expect(contents()).toBe('a=ha b=b');
    },
  );

  it('loses the pages of a failed sync, unless they are written again', async () => {
    let syncs = 0;
    gate.intercept((one) =>
      one.call === 'sync' && syncs++ === 0 ? one.fail('EIO') : one.proceed(),
    );
    await run(`put($a, 0, 'xyz'); call('fsync', $a); put($a, 1, 'w'); call('fsync', $a)`);
    expect(loseAll()).toBe('a=aw0 b=b');
  });

  it('undoes nothing if syncs may be unseen, or if a test has changed the files', async () => {
    await run(`put($a, 0, 'x')`);
    fs.truncateSync(join(data, 'a'), PAGE);
    expect(loseAll()).toBe('a=x b=b');
    await run(`put($a, 0, 'y'); call('io_submit', 0, 0, 0)`);
    expect(loseAll()).toBe('a=y b=b');
    expect(log.blindReason).toContain('io_submit');
  });

  it('lets the oldest changes become durable at its limit', async () => {
    reset({ bytesMax: 2 * PAGE });
    await run(`put($b, 1, 'vwxyz')`);
    expect(loseAll()).toBe('a=aa b=bvwx');
  });

  it.each([...Array(12).keys()])(
    'undoes random calls, failed ones included (seed %i)',
    async (seed) => {
      const random = new Random(String(seed));
      const name = () => `'${random.pick(['a', 'b', 'c', 'd', 'd/a', 'c/b'])}'`;
      const steps = [
        () => `put(file(${name()}), ${random.integer(4)}, 'xy')`,
        () => `put($a, ${random.integer(4)}, 'z')`,
        () => `truncate ${name()}, ${random.integer(3 * PAGE)}`,
        () => `call('fallocate', $b, ${random.pick([0, 3])}, 100, 9000)`,
        () => `call('renameat2', -100, ${name()}, -100, ${name()}, ${random.integer(3)})`,
        () => `link ${name()}, ${name()}`,
        () => `${random.pick(['unlink', 'mkdir', 'rmdir'])} ${name()}`,
      ];
      const script = Array.from({ length: 60 }, () => random.pick(steps)()).join(';');
      await run(`mkdir 'd'; ${script}`);
      expect(loseAll()).toBe(INITIAL);
      await run(`mkdir 'd'; ${script}`);
      const { description } = log.build({
        model: 'posix',
        losses: drawLosses(log.unsynced('posix'), random),
      });
      expect(description).toContain('lost: ');
    },
  );
});
