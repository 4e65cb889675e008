/** Reads the versions of etcd binaries and checks that they are at most one minor version apart. */
import { statSync } from 'node:fs';

import { getOrInsert } from '../../../../models/lookups';
import { isBefore } from '../../../../src/etcd/advice';
import { runProgramSync, type ProgramResult } from '../../../../src/base/runtime/runProgram';
import { TargetError } from '../target';
import { programEnvironment, type Environment } from './programEnvironment';

const VERSION_LIMIT_MS = 20_000;
const QUICK_LIMIT_MS = 3_000;
const VERSION_PATTERN = /etcd Version:\s*v?(\d+)\.(\d+)\.(\S+)/;

export interface VersionedBinary {
  readonly command: string;
  /** The version that the binary prints, such as `3.5.36`. */
  readonly version: string;
}

export type VersionPair = Readonly<Record<'older' | 'newer', VersionedBinary>>;

/** What each file has printed. A search starts thousands of clusters, and asks before each. */
const outputs = new Map<string, string>();

function outputOf(command: string, argv: readonly string[], ask: () => string): string {
  const key = [command, statSync(command, { throwIfNoEntry: false })?.mtimeMs, ...argv].join(' ');
  return getOrInsert(outputs, key, ask);
}

/** Runs `--version` and returns the etcd version. @throws TargetError if none is printed. */
export function versionOf(command: string): string {
  return outputOf(command, ['--version'], () => printedVersionOf(command));
}

/** Runs a program that only prints something about itself. */
export function query(
  command: string,
  argv: readonly string[],
  env?: Environment,
  limitMs = VERSION_LIMIT_MS,
): ProgramResult {
  // A program that ignores SIGTERM would block this process forever.
  const killSignal = 'SIGKILL';
  return runProgramSync(command, argv, { limitMs, killSignal, env: programEnvironment(env) });
}

/** Whether a program identifies itself as etcd at once. One that does not may still act as etcd. */
export function printsEtcdVersion(command: string): boolean {
  return VERSION_PATTERN.test(query(command, ['--version'], {}, QUICK_LIMIT_MS).stdout);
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

/** Returns a program's full help. A `--help` that lists `--help-all`, as ours does, omits flags. */
export function helpOf(command: string, argvPrefix: readonly string[]): string {
  const printedFor = (flag: string): string =>
    outputOf(command, [...argvPrefix, flag], () => {
      const { stdout, stderr } = query(command, [...argvPrefix, flag]);
      return stdout + stderr;
    });
  const help = printedFor('--help');
  return /^\s+--help-all\s/m.test(help) ? printedFor('--help-all') : help;
}

/** Whether each etcd has accepted a flag. */
const acceptances = new Map<string, boolean>();

/** etcd's help is written by hand and omits some flags, but it parses all before `--version`. */
export function acceptsFlag(command: string, flag: string): boolean {
  const accepts = (one: string): boolean => {
    const key = `${command} ${one}`;
    if (!acceptances.has(key))
      acceptances.set(key, VERSION_PATTERN.test(query(command, [one, '--version']).stdout));
    return acceptances.get(key)!;
  };
  return !accepts('--no-such-flag=1') && accepts(flag);
}

/** Throws TargetError `notCapable` if the two versions cannot run in one cluster. */
export function assertMixable(older: VersionedBinary, newer: VersionedBinary): void {
  const [major, minor, patch] = numbersOf(older.version);
  const [newMajor, newMinor] = numbersOf(newer.version);
  const versionPair = `${older.version} and ${newer.version}`;
  if (major !== newMajor || Math.abs(newMinor - minor) > 1) {
    throw new TargetError(
      'notCapable',
      `etcd ${versionPair} cannot be mixed: only adjacent minor versions can, such as ` +
        `${major}.${minor} and ${major}.${minor + 1}`,
    );
  }
  if (isBefore(newer.version, major, minor, patch))
    throw new TargetError('notCapable', `etcd ${versionPair}: list the older version first`);
}

export function numbersOf(version: string): readonly [major: number, minor: number, patch: number] {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => parseInt(part, 10));
  return [major, minor, patch];
}
