/**
 * Copies the databases out of a file that may be compressed, an archive, or both.
 *
 * Each program only writes to a pipe, so an archive cannot create files of its own, and nothing
 * fills the disk. The program decides whether it can read a file, and its error is quoted.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, statfsSync, statSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';

import { bytesText } from '../../../../src/etcd/advice';
import { partition } from '../../../../src/base/helpers/lists';
import { MIB } from '../../../../src/base/helpers/sizes';
import { shortened } from '../../../../src/base/helpers/words';
import { findOnPath } from '../../../cluster/targets/processes/etcdProcess';
import { programEnvironment } from '../../../cluster/targets/processes/programEnvironment';
import { MachineLimit } from '../../../cluster/targets/target';
import { beginsLikeDatabase, HEAD_BYTES } from '../boltFile';
import { isOfMember } from './backupFolder';
import { StepFailure } from './failures';
import { unreadableText, whyUnreadable } from './unreadableFormats';

interface Format {
  readonly program: string;
  /** Matches the beginning of the file in hex, since backup jobs name their files freely. */
  readonly magic: RegExp;
  /** The arguments that print the content of standard input, or one entry of an archive. */
  readonly extract: (entry: string) => readonly string[];
  /** The arguments that list an archive. Default: the format holds a single file. */
  readonly list?: readonly string[];
  /** The exit code with which the program has read everything, but warns. Default none. */
  readonly warningCode?: number;
  /** The exit codes with which the program says that an entry needs a password. Default none. */
  readonly passwordCodes?: readonly number[];
}

const INPUT = '/dev/stdin';

const formats: readonly Format[] = [
  { program: 'gzip', magic: /^1f(?:8b|9d)/, extract: () => ['-dc'], warningCode: 2 },
  // pzstd begins with a skippable frame. Without --long, zstd rejects a window above 128 MiB.
  { program: 'zstd', magic: /^(?:28b52ffd|5.2a4d18)/, extract: () => ['-dcq', '--long=31'] },
  { program: 'xz', magic: /^(?:fd377a585a00|5d0000)/, extract: () => ['-dc'], warningCode: 2 },
  { program: 'bzip2', magic: /^425a683/, extract: () => ['-dc'] },
  { program: 'lz4', magic: /^04224d18/, extract: () => ['-dc'] },
  {
    program: 'unzip',
    magic: /^504b0[357]0[468]/,
    list: ['-Z1', INPUT],
    // unzip takes a name for a pattern, and would ask the terminal for a missing password.
    extract: (entry) => ['-P', '', '-p', INPUT, entry.replaceAll(/[[*?\\]|^-/g, '\\$&')],
    warningCode: 1,
    // It reports AES as an unsupported method.
    passwordCodes: [81, 82],
  },
  {
    program: 'tar',
    magic: /^.{514}7573746172/,
    list: ['-tPf', INPUT],
    extract: (entry) => ['-xOPf', INPUT, '--', entry],
  },
];

/** Three members, a snapshot that one of them receives, and a database that it replaces. */
const DATABASE_COPIES = 5;
/** Each member allocates two WAL files of 64 MB. */
const WAL_BYTES = 512 * MIB;
/** Enough for a compressed archive of compressed snapshots. An archive may contain itself. */
const LAYERS_MAX = 4;
const QUOTE_LENGTH_MAX = 200;
/** Each entry costs a run of the program, so the others are read only if these hold no snapshot. */
const LIKELY_NAME = /db|snap|etcd|backup/i;

/** A private file. `entry` is its path in the innermost archive, or that of the original. */
export interface Copy {
  readonly path: string;
  readonly entry: string;
}

async function headOf(path: string): Promise<Buffer> {
  await using file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  return buffer.subarray(0, bytesRead);
}

function formatOf(head: Buffer): Format | undefined {
  return formats.find(({ magic }) => magic.test(head.toString('hex', 0, 512)));
}

export class Unpacker {
  /** Why the last source, or a file in it, cannot be read although it may hold a database. */
  unreadable: string | undefined;
  private readonly freeBytes: number;

  constructor(
    private readonly directory: string,
    private readonly signal: AbortSignal,
  ) {
    const { bavail, bsize } = statfsSync(directory);
    this.freeBytes = bavail * bsize;
  }

  /** @throws StepFailure if a program cannot read it, and MachineLimit if this machine cannot. */
  async *databasesIn(source: string): AsyncIterable<Copy> {
    this.unreadable = undefined;
    if (!beginsLikeDatabase(await headOf(source))) {
      yield* this.unpack({ path: source, entry: source }, LAYERS_MAX);
      return;
    }
    this.assertFits(statSync(source).size);
    const path = await this.store(source, createReadStream(source, { highWaterMark: MIB }));
    if (path !== undefined) yield { path, entry: source };
  }

  private async *unpack(packed: Copy, layersLeft: number): AsyncIterable<Copy> {
    const head = await headOf(packed.path);
    const format = formatOf(head);
    if (format === undefined) this.unreadable ??= whyUnreadable(packed.entry, head);
    else if (layersLeft === 0)
      this.unreadable ??= unreadableText(`packed over ${LAYERS_MAX} times`);
    if (format === undefined || layersLeft === 0) return;
    const listing = format.list && (await this.run(format, format.list, packed.path, text));
    const entries = listing?.split('\n').filter((entry) => /[^/]$/.test(entry)) ?? [packed.entry];
    let hasSnapshot = false;
    for (const group of partition(entries, (entry) => LIKELY_NAME.test(basename(entry)))) {
      if (hasSnapshot) return;
      for (const entry of group) {
        const store = (chunks: AsyncIterable<Buffer>) => this.store(entry, chunks);
        const path = await this.run(format, format.extract(entry), packed.path, store);
        if (path === undefined) continue;
        const isDatabase = beginsLikeDatabase(await headOf(path));
        const copy = { path, entry };
        for await (const database of isDatabase ? [copy] : this.unpack(copy, layersLeft - 1)) {
          hasSnapshot ||= !isOfMember(database.entry);
          yield database;
        }
        if (!isDatabase) await rm(path);
      }
    }
  }

  private async run<T>(
    { program, warningCode, passwordCodes = [] }: Format,
    argv: readonly string[],
    path: string,
    read: (output: AsyncIterable<Buffer>) => Promise<T>,
  ): Promise<T> {
    this.signal.throwIfAborted();
    if (findOnPath(program) === undefined)
      throw new MachineLimit(`the backup can be unpacked only by ${program}, which is not on PATH`);
    await using input = await open(path);
    const child = spawn(program, argv, {
      stdio: [input.fd, 'pipe', 'pipe'],
      env: programEnvironment(),
    });
    // Node discards the output of a program that exits before anything has begun to read it.
    const output = child.stdout!.pipe(new PassThrough());
    const ends = [read(output), text(child.stderr!), once(child, 'close')] as const;
    const [result, errors] = await Promise.all(ends).finally(() => {
      child.kill();
      child.stdout!.destroy();
    });
    if (child.exitCode === 0 || child.exitCode === warningCode) return result;
    if (child.exitCode === null) throw new Error(`${program} was killed by ${child.signalCode}`);
    if (passwordCodes.includes(child.exitCode))
      throw new StepFailure(unreadableText('an archive with a password or an unusual method'));
    const quote = errors
      .replaceAll(INPUT, 'stdin')
      .replaceAll(/[\p{C}\s]+/gu, ' ')
      .trim();
    const reason = shortened(quote, QUOTE_LENGTH_MAX) || `exit code ${child.exitCode}`;
    throw new StepFailure(`${program} cannot unpack it (${reason})`);
  }

  /** Reads to the end, so that the program checks all of it. Keeps only what may be a database. */
  private async store(entry: string, chunks: AsyncIterable<Buffer>): Promise<string | undefined> {
    const path = join(this.directory, randomUUID());
    await using file = await open(path, 'wx', 0o600);
    let [head, bytes] = [Buffer.alloc(0), 0];
    const isWanted = (): boolean => beginsLikeDatabase(head) || formatOf(head) !== undefined;
    for await (const chunk of chunks) {
      this.signal.throwIfAborted();
      if (head.length < HEAD_BYTES) head = Buffer.concat([head, chunk]);
      else if (!isWanted()) continue;
      this.assertFits((bytes += chunk.length));
      await file.appendFile(chunk);
    }
    if (isWanted()) return path;
    this.unreadable ??= whyUnreadable(entry, head);
    await rm(path);
    return undefined;
  }

  private assertFits(databaseBytes: number): void {
    const neededBytes = DATABASE_COPIES * databaseBytes + WAL_BYTES;
    if (neededBytes <= this.freeBytes) return;
    throw new MachineLimit(
      `too little disk space: the drill needs ${DATABASE_COPIES} times the unpacked backup and ` +
        `${bytesText(WAL_BYTES)}, so at least ${bytesText(neededBytes)}, but ` +
        `${dirname(this.directory)} has ${bytesText(this.freeBytes)} free; set TMPDIR to a ` +
        'larger disk',
    );
  }
}
