/**
 * Parses and validates a cluster file before anything is started. An unknown field is an error that
 * lists the valid ones, because a misspelled field would silently do nothing.
 */
import { integerUpTo, type Schema } from '../checkOptions';
import { capabilities, type Capability } from '../target';
import { unitActions } from '../memberUnit';
import { layoutOf, processCount, setupSchema, type PortLayout } from '../setupSchema';
import { tlsFields, type ClientTls } from './clientTls';
import { controllers, type ControlCommands, type Sidecar } from './control';
import { FieldReader, type CommandText, type Fields } from './fieldReader';
import { expandTemplate, type Variables } from './template';

/** A program that runs for as long as the cluster does. */
export interface ProgramDocument {
  readonly command: CommandText;
  readonly environment: Readonly<Record<string, string>>;
  /** The signal for a graceful shutdown. */
  readonly stopSignal: NodeJS.Signals;
}

export interface CompanionDocument extends ProgramDocument {
  readonly name: string;
  /** Command that is run once, before the process is first started. */
  readonly prepare: CommandText | undefined;
  /** Readiness command, which exits with 0 when ready. Default: the port accepts connections. */
  readonly ready: CommandText | undefined;
}

/** The program of a member or helper. */
export interface PeerDocument extends Omit<ProgramDocument, 'environment'> {
  /** Templates of the configuration files, by a template of their path. */
  readonly files: Readonly<Record<string, string>>;
}

export interface HelperDocument extends PeerDocument {
  readonly count: number;
  /** Readiness command, which exits with 0 when ready. Default: the process runs. */
  readonly ready: CommandText | undefined;
}

export interface ClusterDocument extends ProgramDocument, PeerDocument, PortLayout, ClientTls {
  readonly name: string;
  readonly members: number;
  /** Template of a member's client URL. */
  readonly url: string;
  /** Template of each member's entry in the `{cluster}` peer list; undefined without peers. */
  readonly cluster: string | undefined;
  /** Whether any template gives the address of a peer. */
  readonly hasPeers: boolean;
  /** Command that is run once all members respond, and again until it exits with 0. */
  readonly init: CommandText | undefined;
  readonly helpers: Readonly<Record<string, HelperDocument>>;
  /** Whether the members elect a leader and report it. */
  readonly hasLeader: boolean;
  /** Capabilities that a store started by the run normally has, but this store lacks. */
  readonly without: readonly Capability[];
  /** What `explore` draws for `{flags}` in the command: at most one flag of each group. */
  readonly flags: readonly (readonly string[])[];
  /** Whether peer traffic goes through proxies, so that each member has two addresses. */
  readonly hasProxies: boolean;
  readonly readySeconds: number;
  /** Whether each member is started only after the previous one responds. */
  readonly oneByOne: boolean;
  readonly companions: readonly CompanionDocument[];
}

export const FLAGS_PLACEHOLDER = '{flags}';
const PEER_PLACEHOLDER = /\{[A-Za-z]+\d\.(?:peerPort\}|ports\.)|\{socksPort\}/;
const READY_SECONDS_DEFAULT = 60;

/** The fields that are used as they are. The others hold commands and templates. */
interface Settings extends PortLayout {
  readonly name?: string;
  readonly members?: number;
  readonly helpers?: Fields;
  readonly leader?: boolean;
  readonly readySeconds?: number;
  readonly oneByOne?: boolean;
  readonly proxies?: boolean;
}

const settingsSchema: Schema<Settings> = {
  ...setupSchema,
  leader: 'a boolean',
  readySeconds: integerUpTo(3_600),
  oneByOne: 'a boolean',
  proxies: 'a boolean',
};
const clusterFields = [
  ...Object.keys(settingsSchema),
  'command',
  'environment',
  'stopSignal',
  'url',
  'cluster',
  'without',
  'companions',
  'files',
  'init',
  'flags',
  ...tlsFields,
];
const helperFields = ['count', 'command', 'files', 'stopSignal', 'ready'] as const;
const companionFields = ['command', 'environment', 'stopSignal', 'prepare', 'ready'] as const;

const runningFields = [
  'name',
  'urls',
  'control',
  ...Object.keys(controllers),
  'sidecar',
  ...tlsFields,
] as const;

/** A store that is already running: its URLs and the commands that control its members. */
export interface RunningDocument extends ClientTls {
  readonly name: string;
  readonly urls: readonly string[];
  /** Commands that stop and start each member, in member order. */
  readonly commands: readonly ControlCommands[];
  readonly sidecars: readonly Sidecar[] | undefined;
}

export function runningDocument(file: string, raw: unknown): RunningDocument {
  const fields = new FieldReader(file, '', raw, runningFields);
  const urls = fields.list('urls').map((url) => fields.word('urls', url));
  if (urls.length === 0) throw fields.error('urls', 'must list the URL of each member');
  const commandsOf = commandsIn(fields);
  const commands = urls.map((_, i) => {
    const expandedCommands = Object.entries(commandsOf).map(([action, line]) => [
      action,
      expandTemplate(line, variablesAt(i)),
    ]);
    return Object.fromEntries(expandedCommands) as ControlCommands;
  });
  const sidecars = sidecarsIn(fields, urls);
  return { name: fields.text('name') ?? file, urls, commands, sidecars, ...clientTlsIn(fields) };
}

function variablesAt(ordinal: number): Variables {
  return { name: `m${ordinal + 1}`, index: ordinal + 1, ordinal };
}

function sidecarsIn(fields: FieldReader, urls: readonly string[]): readonly Sidecar[] | undefined {
  const container = fields.text('sidecar');
  const pod = fields.text('pod');
  if (container === undefined) return undefined;
  if (pod === undefined) throw fields.error('sidecar', 'names a container, and needs "pod" too');
  if (!/^[a-z0-9][a-z0-9-]*$/.test(container)) {
    throw fields.error('sidecar', `must be the name of a container, got "${container}"`);
  }
  return urls.map((_, i) => ({ pod: expandTemplate(pod, variablesAt(i)), container }));
}

function commandsIn(fields: FieldReader): ControlCommands {
  const names = Object.keys(controllers) as (keyof typeof controllers)[];
  const used = names.filter((name) => fields.text(name) !== undefined);
  const customCommands = fields.stringMap('control');
  if (used.length + (Object.keys(customCommands).length > 0 ? 1 : 0) !== 1) {
    const valid = [...names, 'control'].join(', ');
    throw fields.error(used[1] ?? 'control', `must be one of ${valid}, and only one may be set`);
  }
  if (used.length === 1) return controllers[used[0]!](fields.text(used[0]!)!);
  const valid: readonly string[] = unitActions;
  const key = Object.keys(customCommands).find((action) => !valid.includes(action));
  if (key !== undefined)
    throw fields.error('control', `has the unknown key "${key}"; valid ones: ${valid.join(', ')}`);
  if (customCommands['start'] === undefined) throw fields.error('control', 'needs "start"');
  return customCommands as ControlCommands;
}

/** Parses a cluster file. `file` is used in error messages. */
export function clusterDocument(file: string, raw: unknown): ClusterDocument {
  const fields = new FieldReader(file, '', raw, clusterFields);
  const settings = fields.read<Settings>(settingsSchema);
  const cluster = fields.text('cluster');
  const program = { ...programOf(fields), files: fields.stringMap('files') };
  const helpers = helpersOf(file, settings.helpers ?? {});
  const tls = clientTlsIn(fields);
  const hasPeers =
    cluster !== undefined || PEER_PLACEHOLDER.test(JSON.stringify([program, helpers]));
  return {
    ...program,
    ...tls,
    hasPeers,
    hasProxies: hasPeers && settings.proxies !== false,
    helpers,
    ...layoutOf(settings),
    init: fields.command('init'),
    name: settings.name ?? file,
    members: settings.members ?? 1,
    cluster,
    url: fields.text('url') ?? `http://${settings.samePorts ? '{host}' : '127.0.0.1'}:{port}`,
    hasLeader: settings.leader ?? hasPeers,
    without: missingCapabilitiesOf(fields),
    flags: flagsOf(fields, program.command),
    readySeconds: settings.readySeconds ?? READY_SECONDS_DEFAULT,
    oneByOne: settings.oneByOne ?? false,
    companions: companionsOf(file, fields),
  };
}

function clientTlsIn(fields: FieldReader): ClientTls {
  const tls: ClientTls = Object.fromEntries(tlsFields.map((name) => [name, fields.text(name)]));
  if ((tls.cert === undefined) === (tls.key === undefined)) return tls;
  throw fields.error('cert', 'and "key" must be used together');
}

function programOf(fields: FieldReader): ProgramDocument {
  const command = fields.command('command');
  if (command === undefined) throw fields.error('command', 'is missing; name a program to run');
  const stopSignal = fields.text('stopSignal') ?? 'SIGTERM';
  if (!/^SIG[A-Z0-9]+$/.test(stopSignal)) {
    throw fields.error('stopSignal', `must be a signal such as SIGINT, got "${stopSignal}"`);
  }
  return {
    command,
    stopSignal: stopSignal as NodeJS.Signals,
    environment: fields.stringMap('environment'),
  };
}

function flagsOf(fields: FieldReader, command: CommandText): ClusterDocument['flags'] {
  const flags = fields
    .list('flags')
    .map((group) => [group].flat().map((flag) => fields.word('flags', flag)));
  if (flags.length === 0 || command.includes(FLAGS_PLACEHOLDER)) return flags;
  throw fields.error('flags', `needs the word ${FLAGS_PLACEHOLDER} in "command"`);
}

function missingCapabilitiesOf(fields: FieldReader): readonly Capability[] {
  const raw = fields.list('without');
  const invalid = raw.find(
    (name) => typeof name !== 'string' || !Object.hasOwn(capabilities, name),
  );
  if (invalid === undefined) return raw as readonly Capability[];
  const valid = Object.keys(capabilities).join(', ');
  throw fields.error('without', `has ${JSON.stringify(invalid)}, which is not one of ${valid}`);
}

function helpersOf(file: string, helpers: Fields): ClusterDocument['helpers'] {
  const entries = Object.entries(helpers).map(([kind, raw]) => {
    const reader = new FieldReader(file, `helpers.${kind}.`, raw, helperFields);
    const { command, stopSignal } = programOf(reader);
    const { count = 1 } = reader.read<{ count?: number }>({ count: processCount });
    const files = reader.stringMap('files');
    const ready = reader.command('ready');
    return [kind, { command, stopSignal, count, files, ready }] as const;
  });
  return Object.fromEntries(entries);
}

function companionsOf(file: string, fields: FieldReader): readonly CompanionDocument[] {
  return Object.entries(fields.map('companions')).map(([name, raw]) => {
    if (!/^[A-Za-z][\w-]*$/.test(name)) {
      throw fields.error('companions', `has "${name}": use only letters, digits, - and _`);
    }
    const reader = new FieldReader(file, `companions.${name}.`, raw, companionFields);
    const prepare = reader.command('prepare');
    const ready = reader.command('ready');
    return { ...programOf(reader), name, prepare, ready };
  });
}
