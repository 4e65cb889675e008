/**
 * A cluster of child processes that take etcd's flags: etcd, the reference store, or similar.
 *
 * Members listen on free ports of 127.0.0.1; a start that loses a port race is retried. The cluster
 * is ready when every member responds and one leads. Each member's data directory (on its own disk,
 * for disk faults) is removed with the cluster, while the logs are kept.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { unsupportedPlatformReason } from '../../src/basics/platforms';
import { Transcript } from '../reproduce/transcript';
import {
  MachineLimit,
  type Capability,
  type Cluster,
  type ClusterDescription,
  type Companions,
  type FlagChoices,
  type RunningCluster,
} from '../target';
import {
  assertMemberCount,
  etcdFlags,
  START_ATTEMPTS_MAX,
  startError,
  timingsOf,
  untilReady,
  type StartedClusterOptions,
} from './clusterStart';
import { helpOf, type VersionedBinary } from './binaryVersions';
import { clockEnvironment } from './fakeClock';
import { gateFor } from './fileCalls/fileGate';
import { LoopDisk } from './loopDisk';
import { MemberProcess } from './memberProcess';
import { openPeerProxies, type PeerProxies } from './peerProxies';
import { buildMemberCommand, buildMemberFiles, rolesOf, setupOf } from './memberSetup';
import type { MemberFiles, MemberLocation, MemberSetup } from './memberSetup';
import { PortReservation } from './freePorts';
import { locateProcesses, SECOND_HOST } from './processLayout';
import { processAbilities, type DiskKind } from './processAbilities';
import { forgetDirectory, rememberDirectory, sweepLeftovers } from './processRegistry';
import { clockOffset, RunningProcessCluster, type PlacedProcess } from './runningProcessCluster';
import type { LoggedUnit } from './runningMembers';
import { RunningVersions } from './runningVersions';
import { writeCertificates, type ClusterTlsFiles } from './tlsFiles';

export interface ProcessClusterOptions extends StartedClusterOptions {
  readonly command: string;
  /** Arguments before etcd's flags, e.g. a script and its subcommand. Default none. */
  readonly argvPrefix?: readonly string[];
  /** How long the members may take to become ready. Default 30,000 ms. */
  readonly readyLimitMs?: number;
  /**
   * Whether to proxy peer links so that they can be cut, which adds a hop through the runner.
   * Default: true if the system can identify the owner of a connection (Linux).
   */
  readonly partitions?: boolean;
  /** The kind of disk that holds the data. Default `shared`: the machine's own disk. */
  readonly disks?: DiskKind;
  /** Size of each member's own disk. Default 384 MiB. */
  readonly diskBytes?: number;
  /** How each member is started. Default: `command` with etcd's flags. */
  readonly programOf?: (place: Placement) => MemberProgram;
  /** The flags that tests may draw for a program that does not take etcd's. Default none. */
  readonly listedFlags?: readonly string[];
  /** Returns a member's client URL. Default: its client port, without TLS. */
  readonly clientUrlOf?: (place: MemberLocation) => string;
  /** Starts the processes that the members depend on, before the members. Default none. */
  readonly startCompanions?: (
    members: readonly string[],
    directory: string,
    signal: AbortSignal | undefined,
  ) => Promise<OwnedCompanions>;
  /** Hint to add to the error if members report no leader. Default none. */
  readonly leaderHint?: string;
  /** Starts each member only after the previous one responds. Default: all at once. */
  readonly oneByOne?: boolean;
  /** Capability overrides: a string gives the reason why one is missing; undefined enables it. */
  readonly known?: Partial<Readonly<Record<Capability, string | undefined>>>;
  /** The user that clients authenticate as with a TLS certificate. Default: no certificate. */
  readonly certifiedUser?: string;
  /** Populates a member's data directory before its first start. Default: it starts empty. */
  readonly fillData?: (place: DataLocation) => Promise<void>;
  /** Runs the members under libfaketime, if it is installed. Default false. */
  readonly fakeClock?: boolean;
  /** Starts the members behind a gate on their file system calls. Default false. */
  readonly fileCalls?: boolean;
  /** Sends peer traffic through proxies that read Raft messages. Default false. */
  readonly messages?: boolean;
  /** Two versions of the program, which take the same flags. Default: only `command`. */
  readonly versions?: { readonly older: VersionedBinary; readonly newer: VersionedBinary };
  /** With two versions, how many members to upgrade during startup. Default half, rounded down. */
  readonly upgraded?: number;
}

/** What the program of a member or helper is built from. */
export interface Placement {
  readonly own: MemberLocation;
  readonly all: readonly MemberLocation[];
  readonly setup: MemberSetup;
  readonly companions: OwnedCompanions | undefined;
}

/** A member's data directory and its identity in the new cluster. */
export interface DataLocation {
  readonly name: string;
  readonly dataDirectory: string;
  readonly peerUrl: string;
  /** The value of the `--initial-cluster` flag. */
  readonly initialCluster: string;
  readonly token: string;
}

export interface MemberProgram extends Pick<PlacedProcess, 'ready' | 'init'> {
  readonly command: string;
  readonly argv: readonly string[];
  readonly stopSignal?: NodeJS.Signals;
  readonly workingDirectory?: string;
  readonly files?: MemberFiles | undefined;
}

/** The processes that this cluster's members depend on, which are stopped with it. */
export interface OwnedCompanions extends Companions, AsyncDisposable {
  readonly units: readonly LoggedUnit[];
  /** Returns the values of placeholders such as `{postgres.port}` for a member's command. */
  variablesFor(member: string): Readonly<Record<string, string | number>>;
}

const READY_LIMIT_MS_DEFAULT = 30_000;

interface ClusterLayout {
  readonly directory: string;
  /** The members, followed by the helpers. */
  readonly locations: readonly MemberLocation[];
  readonly token: string;
  readonly companions: OwnedCompanions | undefined;
  readonly tls: ClusterTlsFiles | undefined;
  readonly transcript: Transcript;
}

export class ProcessCluster implements Cluster {
  readonly description: ClusterDescription;
  readonly capabilities: ReadonlySet<Capability>;
  readonly missing: ReadonlyMap<Capability, string>;
  readonly machineLacks: ReadonlySet<Capability> | undefined;

  constructor(private readonly options: ProcessClusterOptions) {
    const { target, command, argvPrefix = [], memberCount = 3 } = options;
    assertMemberCount(memberCount);
    const { versions } = options;
    const programs = versions ? `${versions.older.command}, ${versions.newer.command}` : command;
    const how = [programs, ...argvPrefix].join(' ');
    this.description = { target, how, memberCount, ...(options.api && { hasOwnApi: true }) };
    const abilities = processAbilities(options);
    this.capabilities = abilities.capabilities;
    this.missing = abilities.missing;
    this.machineLacks = abilities.machineLacks;
  }

  flagChoices(): FlagChoices {
    const { command, argvPrefix = [], argvExtra: fixed = [], versions, ...rest } = this.options;
    const commands = versions ? [versions.older.command, versions.newer.command] : [command];
    const isCustom = (rest.memberCommand ?? rest.programOf) !== undefined;
    const helpTexts = isCustom ? [] : commands.map((one) => helpOf(one, argvPrefix));
    return { helpTexts, listed: rest.listedFlags ?? [], fixed };
  }

  async start(signal?: AbortSignal): Promise<RunningCluster> {
    const unsupportedReason = unsupportedPlatformReason(process.platform);
    if (unsupportedReason !== undefined) throw new MachineLimit(unsupportedReason);
    sweepLeftovers();
    const isTemporary = this.options.directory === undefined;
    const directory = isTemporary
      ? await mkdtemp(join(tmpdir(), 'crucible-cluster-'))
      : resolve(this.options.directory);
    if (isTemporary) rememberDirectory(directory);
    await mkdir(directory, { recursive: true });
    for (let attempt = 1; ; attempt += 1) {
      let running: RunningProcessCluster;
      const ports = new PortReservation();
      try {
        running = await this.place(directory, isTemporary, ports, signal);
      } catch (error) {
        ports[Symbol.dispose]();
        if (isAddressInUse(error) && attempt < START_ATTEMPTS_MAX) continue;
        throw error;
      }
      try {
        const { readyLimitMs: limitMs = READY_LIMIT_MS_DEFAULT, leaderHint } = this.options;
        if (this.options.oneByOne) await running.startOneByOne(limitMs, signal);
        else await running.startAll();
        await running.initialize(limitMs, signal);
        await untilReady(running, this.description, { limitMs, signal, leaderHint });
        await this.upgradeFirst(running, limitMs, signal);
        return running;
      } catch (error) {
        const lostPort = running.lostRaceForPort();
        const report = running.logTails();
        await running[Symbol.asyncDispose]();
        if (lostPort && attempt < START_ATTEMPTS_MAX && !signal?.aborted) continue;
        throw startError(error, signal, report);
      }
    }
  }

  /** With two versions, upgrades some members at once, so that tests start on a mixed cluster. */
  private async upgradeFirst(
    running: RunningProcessCluster,
    limitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    if (running.versions === undefined) return;
    const members = running.members();
    const { upgraded = Math.floor(members.length / 2), leaderHint } = this.options;
    for (const { name } of members.slice(0, upgraded)) {
      await running.stop(name);
      running.versions.choose(name, running.versions.newer);
      await running.start(name);
      await untilReady(running, this.description, { limitMs, signal, leaderHint });
    }
  }

  private async place(
    directory: string,
    isTemporary: boolean,
    ports: PortReservation,
    signal: AbortSignal | undefined,
  ): Promise<RunningProcessCluster> {
    const { description, capabilities, options } = this;
    const count = description.memberCount;
    const roles = rolesOf(count, options.helpers);
    const isCustom = (options.memberCommand ?? options.programOf) !== undefined;
    const hasProxies = capabilities.has('partition');
    const hasSocks = hasProxies && isCustom;
    const locations = await locateProcesses(roles, options, { hasProxies, hasSocks }, ports);
    const names = roles.map(({ name }) => name);
    const companions = await options.startCompanions?.(names, directory, signal);
    const token = `crucible-${randomUUID()}`;
    const { certifiedUser: user } = options;
    const isSecure = options.tls === true || user !== undefined;
    const hosts = options.samePorts ? [SECOND_HOST] : [];
    const tls = isSecure ? await writeCertificates(directory, { user, hosts }) : undefined;
    const transcript = new Transcript(options.target === 'etcd');
    const layout: ClusterLayout = { directory, locations, token, companions, tls, transcript };
    const placed: PlacedProcess[] = [];
    let peerProxies: PeerProxies;
    try {
      for (const location of locations) placed.push(await this.placeMember(layout, location));
      await this.fillData(placed, token);
      peerProxies = await openPeerProxies(placed, locations, capabilities, isCustom);
    } catch (error) {
      await companions?.[Symbol.asyncDispose]();
      for (const { disk } of placed) await disk?.remove();
      throw error;
    }
    const cleanUp = async (): Promise<void> => {
      ports[Symbol.dispose]();
      const memberPath = isTemporary ? [directory] : names.map((name) => join(directory, name));
      for (const path of memberPath) {
        await rm(path, { recursive: true, force: true });
        forgetDirectory(path);
      }
    };
    describeIn(layout, placed, options);
    const access = { ...options.access, tap: transcript.tap, ...(tls && { tls: tls.client }) };
    const members = placed.slice(0, count);
    const parts = {
      description,
      capabilities,
      members,
      helpers: placed.slice(count),
      ...peerProxies,
      access,
      cleanUp,
      transcript,
      api: options.api,
      companionUnits: companions?.units ?? [],
    };
    return new RunningProcessCluster({ ...parts, companions, versions: this.versionsOf(members) });
  }

  private async fillData(members: readonly PlacedProcess[], token: string): Promise<void> {
    const initialCluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
    for (const { name, dataDirectory, peerUrl } of members) {
      await this.options.fillData?.({ name, dataDirectory, peerUrl, initialCluster, token });
    }
  }

  private versionsOf(members: readonly PlacedProcess[]): RunningVersions | undefined {
    const { versions } = this.options;
    if (versions === undefined) return undefined;
    const { older, newer } = versions;
    const names = members.map(({ name }) => name);
    return new RunningVersions(names, older.version, newer.version, (name, version) => {
      const { command } = version === newer.version ? newer : older;
      members.find((member) => member.name === name)!.unit.setCommand(command);
    });
  }

  private async placeMember(layout: ClusterLayout, own: MemberLocation): Promise<PlacedProcess> {
    const { options } = this;
    const { directory, token, locations: all, companions, tls } = layout;
    const { name } = own;
    const memberPath = join(directory, name);
    const configDirectory = join(memberPath, `config-${token}`);
    await mkdir(configDirectory, { recursive: true });
    rememberDirectory(memberPath);
    const logFile = join(directory, `${name}.log`);
    let unit: MemberProcess | undefined = undefined;
    const disk = await this.makeDisk(memberPath, () => unit!);
    try {
      const dataDirectory = join(disk?.path ?? memberPath, `data-${token}`);
      const clockFile = this.capabilities.has('clock') ? join(memberPath, 'clock') : undefined;
      if (clockFile !== undefined) await writeFile(clockFile, clockOffset(0));
      const paths = { dataDirectory, configDirectory, tls: tls?.paths };
      const setup = setupOf(own, all, paths, options.listensOnOwnEntry);
      const { files, ready, init, ...program } =
        options.programOf?.({ own, all, setup, companions }) ?? this.program(layout, own, setup);
      const gate = gateFor(dataDirectory, this.capabilities, options.disks?.endsWith('lying'));
      if (options.memberCommand) await mkdir(dataDirectory, { mode: 0o700 });
      const contents = buildMemberFiles(files, setup);
      if (contents.size > 0) layout.transcript.endAt('configuration files');
      unit = new MemberProcess({
        ...program,
        files: contents,
        onAction: (action) => layout.transcript.act(name, action),
        gate,
        name,
        marker: dataDirectory,
        logFile,
        environment: { ...options.environment, ...(clockFile ? clockEnvironment(clockFile) : {}) },
      });
      return {
        name,
        clientUrl: options.clientUrlOf?.(own) ?? setup.clientUrl,
        // A test uses the proxies too, so that only a bypass connects to the ports behind them.
        ports: own.advertised.ports,
        logFile,
        unit,
        disk,
        dataDirectory,
        gate,
        clockFile,
        setup,
        ready,
        init: options.init ?? init,
        peerUrl: setup.advertised.url,
        joinArgv: (initialCluster) => this.argv(layout, setup, initialCluster),
      };
    } catch (error) {
      await disk?.remove();
      throw error;
    }
  }

  private program(layout: ClusterLayout, own: MemberLocation, setup: MemberSetup): MemberProgram {
    const { command, memberCommand, files, helpers, argvExtra = [] } = this.options;
    if (!memberCommand) return { command, argv: this.argv(layout, setup) };
    const helper = own.helper === undefined ? undefined : helpers?.[own.helper];
    const [program = '', ...argv] = buildMemberCommand(helper?.command ?? memberCommand, setup);
    if (helper) return { command: program, argv, files: helper.files, ready: helper.ready };
    return { command: program, argv: [...argv, ...argvExtra], files };
  }

  private async makeDisk(
    directory: string,
    unit: () => MemberProcess,
  ): Promise<LoopDisk | undefined> {
    const { disks = 'shared', diskBytes } = this.options;
    if (disks === 'shared' || !this.capabilities.has('disk')) return undefined;
    return LoopDisk.create({
      directory,
      lies: disks === 'lying',
      ...(diskBytes === undefined ? {} : { sizeBytes: diskBytes }),
      pauseMember: async () => {
        if (unit().state === 'running') await unit().pause();
      },
      untilIdle: () => unit().untilIdle(),
      resumeMember: async () => {
        if (unit().state === 'paused') await unit().resume();
      },
      kill: async () => {
        if (unit().state !== 'down') await unit().kill();
      },
      allowExit: () => unit().allowExit(),
    });
  }

  /** Builds a member's flags. `joins` lists the running cluster to join; omit it for a new one. */
  private argv(
    { token, tls }: ClusterLayout,
    { name, dataDirectory, clientUrl, peerUrl, advertised, peers }: MemberSetup,
    joins?: string,
  ): readonly string[] {
    const { argvPrefix = [], argvExtra = [] } = this.options;
    return [
      ...argvPrefix,
      ...etcdFlags({
        name,
        dataDirectory,
        token,
        extraFlags: [...argvExtra, ...(tls?.flags ?? [])],
        listenClient: clientUrl,
        advertiseClient: clientUrl,
        listenPeer: peerUrl,
        advertisePeer: advertised.url,
        initialCluster: joins ?? peers.map((peer) => `${peer.name}=${peer.url}`).join(','),
        state: joins === undefined ? 'new' : 'existing',
        ...timingsOf(this.options),
      }),
    ];
  }
}

/** Tells the transcript where the members are, and what a script could not set up for them. */
function describeIn(
  { transcript, locations, tls, companions }: ClusterLayout,
  placed: readonly PlacedProcess[],
  { versions, fillData, api }: ProcessClusterOptions,
): void {
  for (const [i, { clientPort, peerPort, ports: named, advertised }] of locations.entries()) {
    const ports = { client: [clientPort], peer: [peerPort, advertised.port] };
    for (const [use, port] of Object.entries(named))
      Object.assign(ports, { [`port_${use}`]: [port, advertised.ports[use]] });
    transcript.members.push({ ...placed[i]!, ports });
  }
  const obstacles = {
    TLS: tls,
    'other programs beside the store':
      companions?.units.length ||
      placed[0]!.init ||
      locations.some(({ helper }) => helper !== undefined),
    'two versions': versions,
    'existing data': fillData,
    "another API than etcd's": api,
  };
  for (const [name, isUsed] of Object.entries(obstacles)) if (isUsed) transcript.endAt(name);
}

function isAddressInUse(error: unknown): boolean {
  // Avoid `instanceof`: in Jest, Node's errors come from another realm.
  return (error as NodeJS.ErrnoException | undefined)?.code === 'EADDRINUSE';
}
