import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';

import type { FileCall } from '../intercepted';
import { waitFor } from '../../../time/wait';
import { isStopped, MemberProcess } from '../processes/memberProcess';
import { familyOf } from '../processes/processFamily';
import { FileGate, fileGateSkipReason, maskedName } from './fileGate';

const until = (what: string, condition: () => boolean) =>
  waitFor(() => condition() || undefined, { what, limitMs: 20_000, intervalMs: 5 });

it('the name of a crash point is the same in every run', () => {
  expect(maskedName('wal/0000000000000000-00000000000001af.wal')).toBe('wal/N-N.wal');
  expect(maskedName('snap/db.tmp.3141592')).toBe('snap/db.tmp.N');
  expect(maskedName('86ba81c5-d17c-4d24-bb4f-e66ab81cd3b8/face')).toBe('N/face');
  expect(maskedName('a b:c+d')).toBe('a_b_c_d');
});

const skipReason = fileGateSkipReason();
describe('a member behind the gate', () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  let root: string;
  let data: string;
  let gate: FileGate;
  let member: MemberProcess;

  /** Starts a shell script in the data directory, whose path has a space and a symbolic link. */
  function start(script: string): Promise<void> {
    const logFile = join(root, 'log');
    const options = { name: 'm1', environment: {}, marker: data, logFile, gate };
    const argv = ['-c', script, data];
    member = new MemberProcess({ ...options, command: 'sh', argv, workingDirectory: data });
    return member.start();
  }
  const untilExited = () => until('the exit', () => member.state === 'down');

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'crucible-gate-'));
    mkdirSync(join(root, 'real'));
    symlinkSync(join(root, 'real'), join(root, 'my link'));
    data = join(root, 'my link', 'data');
    gate = new FileGate(data);
  });

  afterEach(async () => {
    if (member.state !== 'down') await member.kill();
    rmSync(root, { recursive: true });
  });

  it('reports each change of a file in its data directory, and no other', async () => {
    const points: string[] = [];
    gate.intercept(({ point, proceed }) => (points.push(point), proceed()));
    const perl = `open F, ">d/log-12"; syswrite F, "a"; truncate F, 0;
      rename "d/log-12", "$ARGV[0]/x"`;
    await start(`mkdir d; perl -e '${perl}' "$0"; rm x; : > ../data-other`);
    await untilExited();
    expect(points).toEqual([
      'mkdir:d:none',
      'create:d/log-N:none',
      'write:d/log-N:create',
      'truncate:d/log-N:write',
      'rename:x:truncate',
      'delete:x:rename',
    ]);
  });

  it('makes a held call only when the handler is removed', async () => {
    const calls: FileCall[] = [];
    const stop = gate.intercept((call) => void calls.push(call));
    await start('mkdir held');
    await until('the call', () => calls.length === 1);
    expect(existsSync(join(data, 'held'))).toBe(false);
    stop();
    await untilExited();
    expect(existsSync(join(data, 'held'))).toBe(true);
  });

  it('gets the injected error instead of making the call', async () => {
    gate.intercept((call) => call.fail('ENOSPC'));
    await start('LC_ALL=C mkdir d');
    await untilExited();
    expect(existsSync(join(data, 'd'))).toBe(false);
    expect(readFileSync(join(root, 'log'), 'utf8')).toContain('No space left on device');
  });

  it.each([
    ['exit 7', { exitCode: 7, signal: null }],
    ['kill -TERM $$', { exitCode: null, signal: 'SIGTERM' }],
  ])('is seen to crash in the same way as without the gate: %s', async (script, exit) => {
    await start(script);
    await untilExited();
    expect(member.unexpectedExits).toMatchObject([exit]);
  });

  it('can be paused, and shuts down gracefully with the help of the gate', async () => {
    const script = `$SIG{TERM} = sub { mkdir "stopped"; exit }; mkdir "ready"; sleep 1 while 1`;
    await start(`exec perl -e '${script}'`);
    await until('the start', () => existsSync(join(data, 'ready')));
    await member.pause();
    expect(isStopped(member.pid!)).toBe(true);
    await member.stop();
    expect(existsSync(join(data, 'stopped'))).toBe(true);
  });

  if (process.arch === 'x64') {
    it('gets EINTR from a blocked pipe, but never from a file', async () => {
      const script = `$SIG{USR1} = sub { $signals++ }; $parent = $$;
        $child = fork or do { kill "USR1", $parent while select(undef, undef, undef, 1e-4) + 1 };
        open F, ">f"; syswrite(F, "a") or $errors++ while $signals < 500;
        pipe R, W; 1 while syswrite W, "a" x 4096; kill 9, $child; print 0 + $errors, " errors"`;
      await start(`exec perl -e '${script}'`);
      await untilExited();
      expect(readFileSync(join(root, 'log'), 'utf8')).toBe('0 errors');
    });
  } else it.todo('skipped: interrupted calls are restarted only on x86-64');

  it('leaves no zombie when it is killed at a held call', async () => {
    const calls: FileCall[] = [];
    gate.intercept((call) => void calls.push(call));
    await start('exec mkdir d');
    await until('the call', () => calls.length === 1);
    const { pid } = member;
    await member.kill();
    expect(existsSync(`/proc/${pid}`)).toBe(false);
    expect(existsSync(join(data, 'd'))).toBe(false);
  });

  it('dies with its descendants when the runner is gone, even during a held call', async () => {
    mkdirSync(data);
    const calls: FileCall[] = [];
    gate.intercept((call) => void calls.push(call));
    const [perl, ...argv] = [...gate.prefix(), 'sh', '-c', 'sleep 600 & mkdir "$0/d"', data];
    const child = spawn(perl, argv, { stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
    const socket = child.stdio[3] as Duplex;
    gate.attach(socket);
    await until('the call', () => calls.length === 1);
    expect(familyOf(child.pid!).length).toBeGreaterThan(2);
    // The kernel closes the socket in the same way when the runner is killed.
    socket.destroy();
    await once(child, 'exit');
    await until('the descendants to exit', () => familyOf(child.pid!).length === 0);
  });
});
