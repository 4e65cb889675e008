/** The addresses, directories and files of a member or helper, in processes and containers. */
import { isAbsolute, join, normalize, sep } from 'node:path';
import { inspect } from 'node:util';

import { noteCredentials } from '../../../src/base/runtime/secrets';
import type { Address, NamedPorts } from './addresses';
import type { TlsPaths } from './certificates';
import { TargetError, TestMistake } from './target';

/** The inputs for a member's command line and files. None of them changes across restarts. */
export interface MemberSetup {
  readonly name: string;
  /** The member's zero-based position in `peers`, or a helper's among those of its kind. */
  readonly index: number;
  /** The address to listen on. */
  readonly host: string;
  /** The port to listen on for clients. */
  readonly clientPort: number;
  readonly clientUrl: string;
  /** The port to listen on for other members. */
  readonly peerPort: number;
  readonly peerUrl: string;
  /** The additional ports to listen on. */
  readonly ports: NamedPorts;
  /** The address at which the others reach this process. Announce this one. */
  readonly advertised: Address;
  /** Peer addresses of all members, including this one. Network faults act on these addresses. */
  readonly peers: readonly Address[];
  /** Peer addresses of all helpers. */
  readonly helpers: readonly Address[];
  /** The port of a SOCKS5 proxy on 127.0.0.1 to all peer ports; undefined without proxies. */
  readonly socksPort: number | undefined;
  /** An existing directory that is kept across restarts. */
  readonly dataDirectory: string;
  /** The directory that holds the member's `files`. Disk faults do not affect it. */
  readonly configDirectory: string;
  /** Paths of the certificates; undefined if TLS is disabled. */
  readonly tls: TlsPaths | undefined;
}

/** Returns a member's program and arguments or, for an image, the entry point's arguments. */
export type MemberCommand = (member: MemberSetup) => readonly (string | number)[];

/** Returns the contents of a member's configuration files, by path. */
export type MemberFiles = (member: MemberSetup) => Readonly<Record<string, string>>;

/** What a process of the cluster is, before it has an address. */
export interface Role {
  readonly name: string;
  readonly index: number;
  /** The kind of helper; undefined for a member. */
  readonly helper: string | undefined;
}

/** Where a member or helper listens, and where the others reach it. */
export interface MemberLocation extends Role {
  readonly host: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly ports: NamedPorts;
  /** The address of its proxies or of its pod. */
  readonly advertised: Pick<Address, 'host' | 'port' | 'ports'>;
  readonly socksPort?: number | undefined;
}

/** Lists the members, followed by the helpers. */
export function rolesOf(
  memberCount: number,
  helpers: Readonly<Record<string, { readonly count?: number }>> = {},
): readonly Role[] {
  const numbered = (helper: string | undefined, length: number): readonly Role[] =>
    Array.from({ length }, (_, index) => ({ name: `${helper ?? 'm'}${index + 1}`, index, helper }));
  return [
    ...numbered(undefined, memberCount),
    ...Object.entries(helpers).flatMap(([kind, { count = 1 }]) => numbered(kind, count)),
  ];
}

export function setupOf(
  own: MemberLocation,
  all: readonly MemberLocation[],
  paths: Pick<MemberSetup, 'dataDirectory' | 'configDirectory' | 'tls'>,
  listensOnOwnEntry = false,
): MemberSetup {
  const { name, index, host, clientPort, peerPort, ports } = own;
  const scheme = paths.tls === undefined ? 'http' : 'https';
  const addressOf = (owner: string, at: MemberLocation['advertised']): Address => {
    return { name: owner, ...at, url: `${scheme}://${at.host}:${at.port}` };
  };
  const entryOf = (other: MemberLocation): Address =>
    other === own && listensOnOwnEntry
      ? addressOf(name, { host, port: peerPort, ports })
      : addressOf(other.name, other.advertised);
  return {
    name,
    index,
    host,
    clientPort,
    clientUrl: `${scheme}://${host}:${clientPort}`,
    peerPort,
    peerUrl: `${scheme}://${host}:${peerPort}`,
    ports,
    advertised: addressOf(name, own.advertised),
    peers: all.filter(({ helper }) => helper === undefined).map(entryOf),
    helpers: all.filter(({ helper }) => helper !== undefined).map(entryOf),
    socksPort: own.socksPort,
    ...paths,
  };
}

/** Builds a member's command line. @throws TargetError if `command` returns an invalid one. */
export function buildMemberCommand(command: MemberCommand, setup: MemberSetup): readonly string[] {
  const args: unknown = command(setup);
  const isArg = (word: unknown): boolean => typeof word === 'string' || typeof word === 'number';
  if (Array.isArray(args) && args.length > 0 && args.every(isArg)) return args.map(String);
  throw new TargetError(
    'notFound',
    `the command of ${setup.name} must be a list of strings and numbers, ` +
      `got ${JSON.stringify(args)}`,
  );
}

/** The contents of files, by absolute path. */
export type FileContents = ReadonlyMap<string, string>;

/** Builds a member's files. @throws TestMistake if one is invalid or outside its directories. */
export function buildMemberFiles(files: MemberFiles | undefined, setup: MemberSetup): FileContents {
  const { name, configDirectory, dataDirectory } = setup;
  const contents: unknown = files === undefined ? {} : files(setup);
  if (Object.prototype.toString.call(contents) !== '[object Object]') {
    const example = "{ 'store.conf': 'text' }";
    throw new TestMistake(`"files" must return an object like ${example}: ${inspect(contents)}`);
  }
  const entries = Object.entries(contents as object).map(([file, text]: [string, unknown]) => {
    const path = isAbsolute(file) ? normalize(file) : join(configDirectory, file);
    if (![configDirectory, dataDirectory].some((folder) => path.startsWith(folder + sep))) {
      throw new TestMistake(
        `the file "${file}" of ${name} is outside its directories: ` +
          'use a relative path, or one in its data directory',
      );
    }
    if (typeof text !== 'string')
      throw new TestMistake(`the file "${file}" of ${name} must be a string, got ${inspect(text)}`);
    noteCredentials(text);
    return [path, text] as const;
  });
  return new Map(entries);
}

/** Turns `{ name: 'm1' }` into `--name m1`, and leaves out undefined values. */
export function flagsOf(values: Record<string, string | number | undefined>): readonly string[] {
  const given = Object.entries(values).filter(([, value]) => value !== undefined);
  return given.flatMap(([name, value]) => [`--${name}`, String(value)]);
}
