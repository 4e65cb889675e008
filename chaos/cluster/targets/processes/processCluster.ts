/**
 * A cluster of child processes that take etcd's flags: etcd, the reference store, or similar.
 *
 * Members listen on free ports of 127.0.0.1; a start that loses a port race is retried. The cluster
 * is ready when every member responds and one leads. Each member's data directory (on its own disk,
 * for disk faults) is removed with the cluster, while the logs are kept.
 */
import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { unsupportedPlatformReason } from '../../../../src/base/helpers/platforms';
import { servesGateway } from '../../gateway';
import { Transcript, type Program } from '../../transcript';
import {
  MachineLimit,
  TargetError,
  type Cluster,
  type FlagChoices,
  type RunningCluster,
} from '../target';
import { processAbilities } from '../abilities';
import {
  etcdFlags,
  START_ATTEMPTS_MAX,
  StartedCluster,
  startError,
  untilReady,
  type ClusterLayout,
} from '../clusterStart';
import { acceptsFlag, helpOf } from './binaryVersions';
import { RunningCompanions } from '../clusterFile/companions';
import type { Placement, ProcessClusterOptions } from '../clusterOptions';
import { hasLostPort } from '../logs/exitReason';
import { clockEnvironment, clockOffset } from './fakeClock';
import { gateFor } from '../fileCalls/fileGate';
import { LoopDisk } from './loopDisk';
import { MemberProcess } from './memberProcess';
import { openPeerProxies, type PeerProxies } from '../network/peerProxies';
import { buildMemberFiles, setupOf, type MemberLocation } from '../memberSetup';
import { PortReservation } from '../network/freePorts';
import { locateProcesses, SECOND_HOST } from './processLayout';
import { forgetDirectory, rememberDirectory, sweepLeftovers } from './processRegistry';
import { RunningProcessCluster, type PlacedProcess } from './runningProcessCluster';
import type { StartWait } from '../runningMembers';
import { versionsOfUnits } from '../runningVersions';
import { writeCertificates } from '../tlsFiles';

const READY_LIMIT_MS_DEFAULT = 30_000;

interface ProcessLayout extends ClusterLayout {
  readonly companions: RunningCompanions | undefined;
  readonly transcript: Transcript;
}

export class ProcessCluster extends StartedCluster<ProcessClusterOptions> {
  private readonly isCustom = (this.options.memberCommand ?? this.options.programOf) !== undefined;
  private hasGateway: Promise<boolean> | undefined;

  constructor(options: ProcessClusterOptions) {
    const how = [commandsOf(options).join(', '), ...(options.argvPrefix ?? [])].join(' ');
    super(options, { how }, processAbilities(options));
  }

  flagChoices(): FlagChoices {
    const { argvPrefix = [], argvExtra: fixed = [], listedFlags: exclusive = [] } = this.options;
    const commands = this.isCustom ? [] : commandsOf(this.options);
    const helpTexts = commands.map((one) => helpOf(one, argvPrefix));
    // The reference store has a prefix, and a complete help.
    const accepts = (flag: string): boolean =>
      argvPrefix.length === 0 && commands.every((one) => acceptsFlag(one, flag));
    return { helpTexts, accepts, listed: exclusive.flat(), exclusive, fixed };
  }

  async start(signal?: AbortSignal): Promise<RunningCluster> {
    const unsupportedReason = unsupportedPlatformReason(process.platform);
    if (unsupportedReason !== undefined) throw new MachineLimit(unsupportedReason);
    sweepLeftovers();
    const directory = await this.makeDirectory('crucible-cluster-');
    if (this.isTemporary) rememberDirectory(directory);
    const wait = { limitMs: this.options.readyLimitMs ?? READY_LIMIT_MS_DEFAULT, signal };
    for (let attempt = 1; ; attempt += 1) {
      let running: RunningProcessCluster;
      const ports = new PortReservation();
      try {
        running = await this.place(directory, ports, wait);
      } catch (error) {
        ports[Symbol.dispose]();
        const { code } = error as NodeJS.ErrnoException;
        if (code === 'EADDRINUSE' && attempt < START_ATTEMPTS_MAX) continue;
        throw error;
      }
      try {
        await this.bringUp(running, wait);
        return running;
      } catch (error) {
        const lostPort = running.unexpectedExits().some(hasLostPort);
        const report = running.logTails();
        await running[Symbol.asyncDispose]();
        if (lostPort && attempt < START_ATTEMPTS_MAX && !signal?.aborted) continue;
        throw startError(error, signal, report);
      }
    }
  }

  private async bringUp(running: RunningProcessCluster, wait: StartWait): Promise<void> {
    const { oneByOne, leaderHint, upgraded = this.description.memberCount / 2 } = this.options;
    await running.startAll(wait, oneByOne);
    await untilReady(running, wait, leaderHint);
    const { programOf, api, access } = this.options;
    if (programOf !== undefined && api === undefined) {
      this.hasGateway ??= servesGateway(running.members()[0]!.clientUrl, access?.tls);
      running.transcript!.hasGateway = await this.hasGateway;
    }
    if (running.versions === undefined) return;
    // Some members are upgraded at once, so that tests start on a mixed cluster.
    for (const { name } of running.members().slice(0, Math.floor(upgraded))) {
      await running.stop(name);
      running.versions.choose(name, running.versions.newer);
      await running.start(name);
      await untilReady(running, wait, leaderHint);
    }
  }

  private async place(
    directory: string,
    ports: PortReservation,
    wait: StartWait,
  ): Promise<RunningProcessCluster> {
    const { description, capabilities, options, roles, isCustom, isTemporary } = this;
    const hasProxies = capabilities.has('partition');
    const hasSocks = hasProxies && isCustom;
    const locations = await locateProcesses(roles, options, { hasProxies, hasSocks }, ports);
    const names = roles.map(({ name }) => name);
    const companions =
      options.companions &&
      (await RunningCompanions.start({ ...options.companions, ...wait, names, directory }));
    const token = options.identity?.token ?? `crucible-${randomUUID()}`;
    const { certifiedUser: user, authority } = options;
    const isSecure = options.tls === true || user !== undefined;
    const hosts = options.samePorts ? [SECOND_HOST] : [];
    const tls = isSecure
      ? await writeCertificates(directory, { user, hosts, authority })
      : undefined;
    const transcript = new Transcript(options.target === 'etcd');
    transcript.nextPortCount = options.nextPorts ?? 0;
    const layout: ProcessLayout = { directory, locations, token, companions, tls, transcript };
    const placed: PlacedProcess[] = [];
    const units = (): readonly MemberProcess[] => placed.map(({ unit }) => unit);
    let peerProxies: PeerProxies;
    try {
      for (const location of locations) placed.push(await this.placeMember(layout, location));
      const initialCluster = placed.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
      for (const member of placed) await options.fillData?.({ ...member, initialCluster, token });
      peerProxies = await openPeerProxies(units(), locations, capabilities, isCustom);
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
    describeIn(layout, options);
    const access = { ...options.access, tap: transcript.tap, ...(tls && { tls: tls.client }) };
    const versions = options.versions && versionsOfUnits(units(), options.versions);
    const parts = { description, capabilities, placed, companions, api: options.api, access };
    return new RunningProcessCluster({ ...parts, ...peerProxies, cleanUp, transcript, versions });
  }

  private async placeMember(layout: ProcessLayout, own: MemberLocation): Promise<PlacedProcess> {
    const { options } = this;
    const { directory, token, locations: all, companions, tls, transcript } = layout;
    const { name } = own;
    const memberPath = join(directory, name);
    const configDirectory = join(memberPath, `config-${token}`);
    await mkdir(configDirectory, { recursive: true });
    rememberDirectory(memberPath);
    const { disks = 'shared', diskBytes: sizeBytes, argvPrefix = [] } = options;
    const lies = disks.endsWith('lying');
    let unit: MemberProcess;
    const disk = this.capabilities.has('disk')
      ? await LoopDisk.create({ directory: memberPath, sizeBytes, lies, member: () => unit })
      : undefined;
    try {
      const dataDirectory = join(disk?.path ?? memberPath, `data-${token}`);
      if (options.memberCommand) await mkdir(dataDirectory, { mode: 0o700 });
      const clockFile = this.capabilities.has('clock') ? join(memberPath, 'clock') : undefined;
      if (clockFile !== undefined) await writeFile(clockFile, clockOffset(0));
      const paths = { dataDirectory, configDirectory, tls: tls?.paths };
      const setup = setupOf(own, all, paths, options.listensOnOwnEntry);
      const joinArgv = (joins?: string): readonly string[] =>
        argvPrefix.concat(etcdFlags(setup, options, layout, joins));
      const custom = this.customProgram(own, setup);
      const [command = '', ...argv] = custom?.words ?? [options.command, ...joinArgv()];
      const fromFile = options.programOf?.({ own, all, setup, companions });
      const { files, ready } = fromFile ?? custom ?? {};
      const gate = gateFor(dataDirectory, this.capabilities, lies);
      const contents = buildMemberFiles(files, setup);
      const clientUrl = options.clientUrlOf?.(own) ?? setup.clientUrl;
      const isHelper = own.helper !== undefined;
      const place = { ...paths, name, clientUrl, host: own.host, ports: portsOf(own) };
      transcript.members.push({ ...place, files: fromFile?.templates ?? [], isHelper });
      if (own.index === 0 && !isHelper)
        transcript.startup = { isOneByOne: options.oneByOne === true, init: fromFile?.initProgram };
      const { environment = {} } = fromFile ?? options;
      const texts = [fromFile?.argv ?? argv, [...contents.values()], Object.values(environment)];
      if (usesSocks(own, texts.flat())) transcript.endAt('a SOCKS proxy');
      unit = new MemberProcess({
        ...(fromFile ?? { command, argv }),
        files: contents,
        onAction: (action) => transcript.act(name, action),
        gate,
        name,
        marker: dataDirectory,
        logFile: join(directory, `${name}.log`),
        environment: { ...environment, ...(clockFile ? clockEnvironment(clockFile) : {}) },
      });
      return {
        name,
        clientUrl,
        // A test uses the proxies too, so that only a bypass connects to the ports behind them.
        ports: own.advertised.ports,
        unit,
        disk,
        dataDirectory,
        gate,
        clockFile,
        setup,
        ready,
        init: options.init ?? fromFile?.init,
        peerUrl: setup.advertised.url,
        joinArgv,
        programIn: (other) => programIn(other, { own, all, setup, companions }, layout),
      };
    } catch (error) {
      await disk?.remove();
      throw error;
    }
  }
}

function usesSocks({ socksPort }: MemberLocation, texts: readonly string[]): boolean {
  return socksPort !== undefined && texts.some((text) => RegExp(`\\b${socksPort}\\b`).test(text));
}

/** Returns the program that another build would run in a member's place, with its data. */
function programIn(other: Cluster, place: Placement, layout: ProcessLayout): Program {
  if (!(other instanceof ProcessCluster))
    throw new TargetError('notCapable', 'only processes can change their build');
  const { command, argvPrefix = [], programOf, environment = {} } = other.options;
  const argv = [...argvPrefix, ...etcdFlags(place.setup, other.options, layout)];
  return { command, argv, environment, ...programOf?.(place) };
}

/** Returns each port of a member by its use, followed by the port of its proxy. */
function portsOf({ clientPort, peerPort, ports, advertised }: MemberLocation) {
  const named = Object.entries(ports).map(([use, port]): [string, readonly number[]] => {
    return [`port_${use}`, [port, advertised.ports[use]!]];
  });
  // A member with a single port for clients and peers has its proxy in front of that one.
  const own =
    peerPort === clientPort
      ? { client: [clientPort, advertised.port] }
      : { client: [clientPort], peer: [peerPort, advertised.port] };
  return { ...own, ...Object.fromEntries(named) };
}

/** Tells the transcript about the companions, and what a script could not set up. */
function describeIn(
  { transcript, tls, companions }: ProcessLayout,
  { versions, fillData, api, init, access, certifiedUser, authority }: ProcessClusterOptions,
): void {
  transcript.tls = tls ? { paths: tls.paths } : access?.tls;
  if (companions !== undefined) {
    transcript.companions.push(...companions.recorded());
    companions.onFault = () => transcript.endAt('a fault of a companion');
  }
  const obstacles = {
    'certificates of its own': certifiedUser ?? authority,
    'a function that sets up the store': init,
    'two versions': versions,
    'existing data': fillData,
    "another API than etcd's": api,
  };
  for (const [name, isUsed] of Object.entries(obstacles)) if (isUsed) transcript.endAt(name);
}

function commandsOf({ command, versions }: ProcessClusterOptions): readonly string[] {
  return versions ? [versions.older.command, versions.newer.command] : [command];
}
