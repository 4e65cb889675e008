/**
 * A running cluster of child processes. Invariant: disposal removes all of its processes, proxies,
 * connections, mounts, cgroups and data directories, whatever state the members are in.
 */
import { rm, stat, writeFile } from 'node:fs/promises';

import type { FileCallHandler, MessageHandler } from '../intercepted';
import type { Program, Transcript } from '../../transcript';
import {
  MachineLimit,
  type Cluster,
  type Companions,
  type LinkShape,
  type MemberLimits,
  type MemberDisk,
} from '../target';
import { waitFor } from '../../../time/wait';
import { clockOffset } from './fakeClock';
import type { FileGate } from '../fileCalls/fileGate';
import type { LinkProxies } from '../network/linkProxies';
import { ProcessLimits } from './limits';
import type { LoopDisk } from './loopDisk';
import type { MemberProcess } from './memberProcess';
import type { PeerProxies } from '../network/peerProxies';
import { usedBytes } from './usedBytes';
import { RunningMembers, type PlacedMember, type ClusterParts } from '../runningMembers';
import type { RunningVersions } from '../runningVersions';

export interface PlacedProcess extends PlacedMember<MemberProcess> {
  readonly peerUrl: string;
  readonly disk?: LoopDisk | undefined;
  readonly dataDirectory: string;
  readonly gate?: FileGate | undefined;
  /** Builds the member's flags for joining a running cluster. */
  readonly joinArgv: (initialCluster: string) => readonly string[];
  /** Absent if the member cannot change its build. */
  readonly programIn?: (other: Cluster) => Program;
  /** The libfaketime file that controls the member's clock, if any. */
  readonly clockFile?: string | undefined;
}

export interface ProcessClusterParts extends ClusterParts<PlacedProcess>, PeerProxies {
  readonly transcript?: Transcript | undefined;
  /** Tracks which version each member runs; undefined unless members can be upgraded. */
  readonly versions?: RunningVersions | undefined;
}

const STATUS_LIMIT_MS = 30_000;
const NEEDS_NETEM = 'packet-level faults (its links are TCP proxies)';

export class RunningProcessCluster extends RunningMembers<PlacedProcess> {
  private readonly limits = new Map<string, ProcessLimits>();
  readonly transcript?: Transcript | undefined;
  readonly companions: Companions | undefined;
  readonly versions: RunningVersions | undefined;

  constructor(protected override readonly parts: ProcessClusterParts) {
    super(parts);
    this.transcript = parts.transcript;
    this.companions = parts.companions;
    this.versions = parts.versions;
  }

  cut(from: string, to: string): Promise<void> {
    this.proxiesFor('a partition', from, to).cut(from, to);
    this.parts.bypassWatch?.start();
    return Promise.resolve();
  }

  shape(from: string, to: string, shape: LinkShape): Promise<void> {
    const { loss = 0, duplicate = 0, reorder = 0 } = shape;
    if (loss + duplicate + reorder > 0) return this.reject(NEEDS_NETEM);
    this.proxiesFor('a network fault', from, to).shape(from, to, shape);
    this.parts.bypassWatch?.start();
    return Promise.resolve();
  }

  wasHit(from: string, to: string): Promise<boolean> {
    return Promise.resolve(this.linkProxies().wasHit(from, to));
  }

  breakConnections(name: string): Promise<void> {
    this.proxiesFor('a network fault', name).breakConnections(name);
    return Promise.resolve();
  }

  async mendAll(): Promise<void> {
    this.linkProxies().healAll();
    await this.parts.bypassWatch?.stop();
  }

  async limit(name: string, limits: MemberLimits): Promise<void> {
    const { unit, disk } = this.memberNamed(name);
    const cgroups = this.limits.get(name) ?? new ProcessLimits(name);
    this.limits.set(name, cgroups);
    if (unit.pid === undefined || Object.keys(limits).length === 0) {
      cgroups.clear(unit.pid);
      return;
    }
    this.transcript?.endAt('resource limits');
    cgroups.set(unit.pid, limits, disk && (await deviceOf(disk.path)));
  }

  async setClock(name: string, offsetMs: number): Promise<void> {
    const clockFile = this.memberNamed(name).clockFile ?? this.lack('adjustable clock');
    this.transcript?.endAt('a shifted clock');
    await writeFile(clockFile, clockOffset(offsetMs));
  }

  override disk(name: string): MemberDisk {
    this.transcript?.endAt('a disk fault');
    return super.disk(name);
  }

  async wipe(name: string): Promise<void> {
    const { dataDirectory, unit } = this.memberNamed(name);
    this.transcript?.act(name, { type: 'wipe' });
    await rm(dataDirectory, { recursive: true, force: true });
    unit.restoreFilesIn(dataDirectory);
  }

  async startAnew(name: string, initialCluster: string): Promise<void> {
    const { unit, joinArgv } = this.memberNamed(name);
    unit.argv = joinArgv(initialCluster);
    this.versions?.join(name);
    await unit.start();
  }

  async forceNewCluster(name: string): Promise<void> {
    const { unit } = this.memberNamed(name);
    const { argv } = unit;
    unit.argv = [...argv, '--force-new-cluster'];
    await this.start(name).finally(() => (unit.argv = argv));
  }

  useBuildOf(name: string, other: Cluster): void {
    const { unit, programIn } = this.memberNamed(name);
    const { command, argv, environment } = programIn?.(other) ?? this.lack('other build');
    Object.assign(unit, { command, argv, environment });
  }

  program(name: string): Pick<MemberProcess, 'command' | 'argv'> {
    const { command, argv } = this.memberNamed(name).unit;
    return { command, argv };
  }

  dataBytes(name: string): Promise<number> {
    return usedBytes(this.memberNamed(name).dataDirectory);
  }

  dataDirectory(name: string): string {
    this.transcript?.endAt('the files of a member');
    return this.memberNamed(name).dataDirectory;
  }

  interceptFileCalls(name: string, handler: FileCallHandler): () => void {
    const gate = this.gateOf(name) ?? this.lack('gate on its file system calls');
    this.transcript?.endAt('faults at file system calls');
    return gate.intercept(handler);
  }

  gateOf(name: string): FileGate | undefined {
    return this.memberNamed(name).gate;
  }

  async interceptMessages(
    handler: MessageHandler,
    byIds?: ReadonlyMap<bigint, string>,
  ): Promise<() => void> {
    const { messageProxies } = this.parts;
    // The members have elected a leader, so they have exchanged messages by now.
    if (!messageProxies?.hasSeenMessages) this.lack('peer protocol that can be read');
    const names = new Map(byIds);
    const asked = byIds ? [] : this.members().filter(({ state }) => state === 'running');
    for (const { name } of asked) {
      const wait = { what: `the id of ${name}`, limitMs: STATUS_LIMIT_MS };
      names.set((await waitFor(() => this.status(name), wait)).memberId, name);
    }
    this.transcript?.endAt('faults of Raft messages');
    return messageProxies.intercept(names, handler);
  }

  protected async stopAll(): Promise<void> {
    this.closeProbes();
    this.transcript?.close();
    await this.parts.bypassWatch?.close();
    await Promise.all(
      this.parts.placed.map(async ({ unit, disk, gate, name }) => {
        await disk?.thaw();
        await unit.untilStarted();
        await unit.killUnlessDown();
        this.limits.get(name)?.clear(undefined);
        gate?.log?.clear();
        await disk?.remove();
      }),
    );
    this.parts.proxies?.close();
    this.parts.messageProxies?.close();
    await this.parts.companions?.[Symbol.asyncDispose]();
  }

  private proxiesFor(fault: string, ...names: readonly string[]): LinkProxies {
    for (const name of names) this.memberNamed(name);
    this.transcript?.endAt(fault);
    return this.linkProxies();
  }

  private linkProxies(): LinkProxies {
    if (this.parts.proxies) return this.parts.proxies;
    throw new MachineLimit('the members have no proxies between them that could cut a link');
  }
}

/** Returns the block device that holds a path, as `major:minor`. */
async function deviceOf(path: string): Promise<string> {
  const { dev } = await stat(path);
  return `${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
}
