/** Tests that disk faults never lose synced data, which would wrongly blame a correct store. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { waitFor } from '../../../time/wait';
import { LoopDisk, loopDiskSkipReason } from './loopDisk';
import { MemberProcess } from './memberProcess';

/** Enough rounds to catch a race: if `fail` did not wait for syncs, one in six would lose data. */
const ROUNDS = 12;

/** A script that appends lines to a file and prints each line's number after syncing it. */
const WRITER = `
  const { openSync, fdatasyncSync, fsyncSync, writeSync } = require('node:fs');
  const log = openSync(process.argv[1], 'a');
  fsyncSync(log);
  for (let line = 1; ; line += 1) {
    writeSync(log, 'line ' + line + ' '.repeat(90) + '\\n');
    fdatasyncSync(log);
    writeSync(1, line + '\\n');
  }`;

const skipReason = loopDiskSkipReason();

describe("a member's loop-mounted disk", () => {
  if (skipReason !== undefined) {
    it.todo(`skipped: ${skipReason}`);
    return;
  }
  let directory: string;
  let disk: LoopDisk;
  let writer: MemberProcess;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'crucible-disk-test-'));
    disk = await LoopDisk.create({
      directory,
      sizeBytes: 64 * 2 ** 20,
      member: () => writer,
    });
  });

  afterAll(async () => {
    if (writer.state !== 'down') await writer.kill();
    await disk.remove();
    rmSync(directory, { recursive: true });
  });

  /** Runs the writer script, injects a disk fault, and returns the synced lines that were lost. */
  async function lostLines(round: string, inject: () => Promise<void>): Promise<readonly string[]> {
    const [file, logFile] = [join(disk.path, round), join(directory, `${round}.log`)];
    const options = { name: 'writer', command: process.execPath, argv: ['-e', WRITER, file] };
    writer = new MemberProcess({ ...options, environment: {}, marker: file, logFile });
    await writer.start();
    const syncedLines = () =>
      readFileSync(logFile, 'utf8')
        .split('\n')
        .filter((line) => /^\d+$/.test(line));
    await waitFor(() => (syncedLines().length > 20 ? true : undefined), {
      what: 'some lines to be synced',
      limitMs: 10_000,
      intervalMs: 5,
    });
    await inject();
    await waitFor(() => (writer.state === 'down' ? true : undefined), {
      what: 'the writer to exit',
      limitMs: 10_000,
      intervalMs: 5,
    });
    await disk.replug();
    const content = readFileSync(file, 'utf8');
    return syncedLines().filter((line) => !content.includes(`line ${line} `));
  }

  it('keeps all synced data through a disk failure', async () => {
    for (let round = 0; round < ROUNDS; round += 1) {
      expect(await lostLines(`fails${round}`, () => disk.fail())).toEqual([]);
    }
  });

  it('keeps all synced data through a power failure', async () => {
    for (let round = 0; round < ROUNDS / 3; round += 1) {
      expect(await lostLines(`power${round}`, () => disk.cutPower())).toEqual([]);
    }
  });

  it('can be remounted while another mount namespace still holds it', async () => {
    const holder = spawn('unshare', ['--mount', 'sh', '-c', 'echo ready; exec cat']);
    try {
      await once(holder.stdout, 'data');
      expect(await lostLines('held', () => disk.cutPower())).toEqual([]);
    } finally {
      holder.stdin.end();
    }
  });
});
