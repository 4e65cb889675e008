/**
 * The `cluster:FILE` target: any store, started as local processes as a cluster file describes.
 *
 * The file is YAML or a JavaScript module. Placeholders in its command give each member free ports,
 * a directory and its companions' addresses. All store-independent faults are supported.
 */
import { closeSync, existsSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, dirname, join, resolve } from 'node:path';

import { parseDocument, Scalar, visit } from 'yaml';

import type { TlsOptions } from '../../../../src/etcd/client';
import { noteCredentials, noteVariables } from '../../../../src/base/runtime/secrets';
import { readText } from '../../../../src/base/runtime/textFile';
import type { Cluster } from '../target';
import { HAS_SET_UP, lacking, needProxies } from '../abilities';
import type { ProcessClusterOptions, Reasons } from '../clusterOptions';
import { ProcessCluster } from '../processes/processCluster';
import type { Environment } from '../processes/programEnvironment';
import { layoutOf } from '../setupSchema';
import { readClientTls } from './clientTls';
import { expandCommand } from './companions';
import {
  clusterDocument,
  runningDocument,
  type ClusterDocument,
  type RunningDocument,
} from './document';
import { expandEnvironment } from './environment';
import { ClusterFileError, type CommandText } from './fieldReader';
import { assertClusterFits, assertContentFits, clusterLimits } from './limits';
import { clientUrlOf, programOf, validatePrograms } from './programs';
import { STORES_FOLDER, TemplateError } from './template';

export interface ClusterFileOptions extends Pick<
  ProcessClusterOptions,
  'diskBytes' | 'init' | 'fileCalls' | 'messages' | 'disks' | 'fakeClock' | 'api' | 'access'
> {
  readonly file: string;
  /** Directory for logs and data. */
  readonly directory: string;
  /** Environment variables for each member, which override those of the file. Default none. */
  readonly environment?: Environment;
  /** The certificates of the clients, which override those of the file. Default none. */
  readonly clientTls?: TlsOptions | undefined;
  /** The value of `{flags}` in the command. Default none. */
  readonly flags?: readonly string[];
  /** Whether to start one member, if the templates name no other. Default false. */
  readonly triesAlone?: boolean;
}

/** A member that is not ready by itself after this time is taken to wait for its peers. */
const ALONE_READY_SECONDS = 10;

const allowMissing = { throwIfNoEntry: false } as const;

/** Returns the path of a cluster file, given a path or the name of a bundled file, or throws. */
export function clusterFileNamed(name: string): string {
  // A bundled store that needs more than one file has its own folder.
  const bundled = [`${name}.yaml`, join(name, 'cluster.yaml')].map((file) =>
    join(STORES_FOLDER, file),
  );
  const path = [name, ...bundled].find((path) => statSync(path, allowMissing)?.isFile() === true);
  if (path !== undefined) return path;
  const names = readdirSync(STORES_FOLDER)
    .map((file) => file.replace(/\.yaml$/, ''))
    .sort();
  throw new ClusterFileError(`${name}: no such file, and not one of ${names.join(', ')}`);
}

/** Reads and validates a cluster file. @throws ClusterFileError if it is invalid. */
export function readClusterFile(file: string): ClusterDocument | RunningDocument {
  const content = contentOf(file);
  assertContentFits(file, content);
  noteSecretsIn(content);
  try {
    const isRunning = typeof content === 'object' && content !== null && 'urls' in content;
    const document = isRunning ? runningDocument(file, content) : clusterDocument(file, content);
    assertClusterFits(file, document);
    readClientTls(file, document);
    if (!('urls' in document)) validateTemplates(document);
    return document;
  } catch (error) {
    if (!(error instanceof TemplateError)) throw error;
    throw new ClusterFileError(`${file}: ${error.message}`);
  }
}

/** Runs before the validation, whose errors may quote any field. */
function noteSecretsIn(content: unknown, field = ''): void {
  if (typeof content === 'string') noteCredentials([field, content]);
  if (typeof content !== 'object' || content === null) return;
  if (field === 'environment') noteVariables({ ...content });
  if (Array.isArray(content)) noteCredentials(content.map(String));
  for (const [key, value] of Object.entries(content)) noteSecretsIn(value, key);
}

function contentOf(file: string): unknown {
  try {
    if (/\.[cm]?js$/.test(file)) {
      const exported = createRequire(__filename)(resolve(file)) as { readonly default?: unknown };
      return exported.default ?? exported;
    }
    return parseAsTyped(readText(file, clusterLimits.characters));
  } catch (error) {
    throw new ClusterFileError(`${file}: ${(error as Error).message.trimEnd()}`);
  }
}

/** Expands all templates once, so that a misspelled placeholder is reported before any start. */
function validateTemplates(document: ClusterDocument): void {
  validatePrograms(document);
  for (const { name, command: startCommand, prepare, ready, environment } of document.companions) {
    const variables = { port: 1, data: '/data', here: '/', name };
    expandEnvironment(environment, variables);
    for (const text of [startCommand, prepare, ready]) {
      if (text !== undefined) expandCommand(text, variables);
    }
  }
}

/** Returns the document unchanged if a template names a second member. */
function withOneMember(document: ClusterDocument): ClusterDocument {
  const readySeconds = Math.min(document.readySeconds, ALONE_READY_SECONDS);
  const alone = { ...document, members: 1, readySeconds };
  try {
    validateTemplates(alone);
    return alone;
  } catch (error) {
    if (error instanceof TemplateError) return document;
    throw error;
  }
}

export function clusterFromFile(options: ClusterFileOptions): Cluster {
  const written = readClusterFile(options.file);
  if ('urls' in written)
    throw new ClusterFileError(`${options.file}: describes a running store, not how to start one`);
  const document = options.triesAlone ? withOneMember(written) : written;
  const { companions, members, name, readySeconds } = document;
  const { file, directory, disks, diskBytes, fakeClock, fileCalls, messages } = options;
  const forFaults = { disks, diskBytes, fakeClock, fileCalls, messages };
  const fileDirectory = dirname(resolve(file));
  const own = readClientTls(file, document);
  const tls = (own ?? options.clientTls) && { ...own, ...options.clientTls };
  return new ProcessCluster({
    target: name,
    command: binaryPathOf(document.command) ?? file,
    directory,
    readyLimitMs: readySeconds * 1_000,
    memberCount: members,
    partitions: document.hasProxies,
    helpers: Object.fromEntries(
      Object.entries(document.helpers).map(([kind, { count }]) => [kind, { count }]),
    ),
    ...layoutOf(document),
    init: options.init,
    ...forFaults,
    api: options.api,
    access: { ...options.access, ...(tls && { tls }) },
    oneByOne: document.oneByOne,
    known: declaredCapabilities(document),
    leaderHint: '`leader: false`, if this store has none',
    listedFlags: document.flags,
    programOf: (place) =>
      programOf(document, fileDirectory, place, options.flags, options.environment),
    clientUrlOf: (location) => clientUrlOf(document, location, tls !== undefined),
    companions: companions.length > 0 ? { documents: companions, here: fileDirectory } : undefined,
  });
}

const SCRIPT_CLOCK_REASON = 'the members are started by a script, so libfaketime may not apply';

/** Returns the capabilities that a file enables, or rules out with a reason. */
function declaredCapabilities(document: ClusterDocument): Reasons {
  const { hasPeers, hasProxies, companions, hasLeader, without } = document;
  return {
    ...(binaryPathOf(document.command) === undefined ? { clock: SCRIPT_CLOCK_REASON } : {}),
    ...(document.init && { firstStart: HAS_SET_UP }),
    ...(without.includes('disk') && { power: 'the cluster file lists "disk" under "without"' }),
    rejoin: 'a cluster file cannot describe how a new member joins',
    ...(companions.length === 0 ? {} : { companion: undefined }),
    ...(hasLeader ? {} : { leader: 'this store has no leader', moveLeader: 'it has no leader' }),
    ...(!hasProxies &&
      lacking([...needProxies, 'messages'], 'the cluster file turns the proxies off')),
    ...(!hasPeers &&
      lacking([...needProxies, 'messages'], 'members of this store have no peer links')),
    ...Object.fromEntries(without.map((one) => [one, 'the cluster file lists it under "without"'])),
  };
}

/** Returns the path of a command's binary, or undefined for a script. Clock faults need it. */
function binaryPathOf(command: CommandText): string | undefined {
  const first = typeof command === 'string' ? command.trim().split(/\s+/)[0]! : command[0]!;
  const places = first.includes('/') ? [''] : (process.env['PATH'] ?? '').split(delimiter);
  const path = places.map((place) => join(place, first)).find((candidate) => existsSync(candidate));
  if (path === undefined || path === '/bin/sh') return undefined;
  const firstBytes = Buffer.alloc(2);
  const descriptor = openSync(path, 'r');
  readSync(descriptor, firstBytes, 0, 2, 0);
  closeSync(descriptor);
  return firstBytes.toString() === '#!' ? undefined : path;
}

const PLACEHOLDER_AT_START = /(?:^\s*-|:|[[,])\s*\{[A-Za-z][\w.-]*\}/;

/**
 * Parses the YAML of a cluster file, keeping values as they were typed. YAML itself would read
 * `3.10` as 3.1, `0700` as 700, and the placeholder `{port}` as a mapping.
 * @throws Error if the text is not valid YAML.
 */
function parseAsTyped(text: string): unknown {
  // The library's search for duplicate keys takes quadratic time.
  const document = parseDocument(text, { uniqueKeys: false });
  const [error] = document.errors;
  if (error !== undefined) {
    const line = text.split('\n')[(error.linePos?.[0].line ?? 0) - 1] ?? '';
    const advice = PLACEHOLDER_AT_START.test(line)
      ? 'put a value with a placeholder in quotes: '
      : '';
    // The rest of the message quotes the file, in which no secret is known yet.
    throw new Error(advice + error.message.replace(/:?\n.*/s, ''));
  }
  visit(document, {
    Scalar(position, node, path) {
      // The path leads from the document through its mapping to the pair of a top-level field.
      const isEmptyField = node.value === null && position === 'value' && path.length === 3;
      if (!isEmptyField) node.value = node.source ?? node.value;
    },
    Map(position, { flow, items, range }) {
      const byKey = Map.groupBy(items, ({ key }) => String(key));
      const [twice] = [...byKey].find(([, pairs]) => pairs.length > 1) ?? [];
      if (twice !== undefined) throw new Error(`keys must be unique, but "${twice}" occurs twice`);
      const isPlaceholder = flow === true && items.length === 1 && items[0]!.value === null;
      if (!isPlaceholder || typeof position !== 'number') return undefined;
      return new Scalar(text.slice(range![0], range![1]));
    },
  });
  return document.toJS();
}
