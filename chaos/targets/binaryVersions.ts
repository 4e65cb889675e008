/** Reads the versions of etcd binaries and checks that they are at most one minor version apart. */
import { statSync } from 'node:fs';

import { runProgramSync, type ProgramResult } from '../../src/runtime/runProgram';
import { TargetError } from '../target';
import { programEnvironment } from './programEnvironment';

const VERSION_LIMIT_MS = 20_000;
const VERSION_PATTERN = /etcd Version:\s*v?(\d+)\.(\d+)\.(\S+)/;

export interface VersionedBinary {
  readonly command: string;
  /** The version that the binary prints, such as `3.5.36`. */
  readonly version: string;
}

export type VersionPair = Readonly<Record<'older' | 'newer', VersionedBinary>>;

/** The version of each file. A search starts thousands of clusters, and asks before each. */
const versions = new Map<string, string>();

/** Runs `--version` and returns the etcd version. @throws TargetError if none is printed. */
export function versionOf(command: string): string {
  const key = `${command} ${statSync(command, { throwIfNoEntry: false })?.mtimeMs}`;
  if (!versions.has(key)) versions.set(key, printedVersionOf(command));
  return versions.get(key)!;
}

function query(command: string, argv: readonly string[]): ProgramResult {
  return runProgramSync(command, argv, { limitMs: VERSION_LIMIT_MS, env: programEnvironment() });
}

function printedVersionOf(command: string): string {
  const { stdout, stderr, error } = query(command, ['--version']);
  const match = VERSION_PATTERN.exec(stdout);
  if (match !== null) return match.slice(1).join('.');
  const firstLine = (error?.message ?? (stdout.trim() || stderr.trim())).split('\n', 1)[0];
  throw new TargetError(
    'notCapable',
    `${command} --version does not print an etcd version: ${firstLine || 'no output'}`,
  );
}

/** Returns all that a program prints for `--help`. */
export function helpOf(command: string, argvPrefix: readonly string[]): string {
  const { stdout, stderr } = query(command, [...argvPrefix, '--help']);
  return stdout + stderr;
}

/** Throws TargetError `notCapable` if the two versions cannot run in one cluster. */
export function assertMixable(older: VersionedBinary, newer: VersionedBinary): void {
  const [from, to] = [numbersOf(older.version), numbersOf(newer.version)];
  const versionPair = `${older.version} and ${newer.version}`;
  if (from.major !== to.major || Math.abs(to.minor - from.minor) > 1) {
    throw new TargetError(
      'notCapable',
      `etcd ${versionPair} cannot be mixed: only adjacent minor versions can, such as ` +
        `${from.major}.${from.minor} and ${from.major}.${from.minor + 1}`,
    );
  }
  const isOlderFirst = to.minor > from.minor || (to.minor === from.minor && to.patch >= from.patch);
  if (!isOlderFirst)
    throw new TargetError('notCapable', `etcd ${versionPair}: list the older version first`);
}

function numbersOf(version: string) {
  const [major, minor, patch] = version.split('.').map((part) => Number.parseInt(part, 10));
  return { major: major!, minor: minor!, patch: patch! };
}
