/** Injects a fault at the moment when a member makes a certain file system call. */
import { mkdir, open } from 'node:fs/promises';
import { setImmediate } from 'node:timers/promises';

import {
  diskModels,
  type BuiltState,
  type CrashState,
  type DiskModel,
  type Loss,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import type { FileCall, FileCallHandler } from '../targets/intercepted';
import { allNames, TargetError, type Capability, type RunningCluster } from '../targets/target';
import { pause } from '../../time/wait';
import { forEachMember, membersInState } from './fault';

/** What can happen at a call, with the capabilities that it needs. */
export const callFaults = {
  /** The member is killed before it makes the call. */
  kill: ['fileCalls', 'kill'],
  /** As `kill`, and the disk loses what was not synced. */
  power: ['fileCalls', 'kill', 'power'],
  /** The call waits, while the member's other threads go on. */
  hold: ['fileCalls'],
  /** The call fails with an I/O error. The member may exit. */
  error: ['fileCalls', 'kill'],
} as const satisfies Record<string, readonly Capability[]>;

export type CallFault = keyof typeof callFaults;

/** How long the member's other threads go on before a crash at a call. */
export const CRASH_DELAY_MS = 5;

/** How far a member goes on while the syncs of a crash state are held. */
const progress = { quietMs: 200, roundsMax: 10, callsMax: 100 };

/** Chooses what a power failure loses. A loop disk ignores it, and loses everything. */
export interface PowerLoss {
  readonly model: DiskModel;
  readonly losses: readonly Loss[] | ((unsynced: Unsynced) => readonly Loss[]);
}

export interface TrapOptions {
  readonly fault: CallFault;
  /**
   * Selects the call. A state selects the first one at which its changes are unsynced. From then on
   * only the calls that would sync them are held, so the member gets as far as it can without them.
   */
  readonly at: ((call: FileCall) => boolean) | CrashState;
  /** The time from a selected call to the crash. With Infinity, the caller does the crash. */
  readonly delayMs: number;
  /** What the crash loses. Default: nothing. */
  readonly loss?: PowerLoss | undefined;
  readonly onHit?: (call: FileCall) => void;
  /** Replaces the crash of this member. */
  readonly crash?: () => Promise<BuiltState | undefined>;
  /** Replaces `interceptFileCalls`, for a caller that has the member's calls already. */
  readonly intercept?: (handler: FileCallHandler) => () => void;
}

export function matchesFile(file: string, pattern: string | RegExp = ''): boolean {
  return typeof pattern === 'string' ? file.includes(pattern) : file.search(pattern) >= 0;
}

/** @throws TargetError unless power failures of these members can lose what is asked for. */
export function assertCanLosePower(
  cluster: RunningCluster,
  members: readonly string[],
  needsLog: boolean,
): void {
  for (const log of members.map((name) => cluster.gateOf?.(name)?.log)) {
    const advice = "so a power failure needs a loop disk (`disks: 'own'` or --disk loop, as root)";
    if (log?.blindReason) throw new TargetError('notCapable', `${log.blindReason}, ${advice}`);
    if (needsLog && log === undefined)
      throw new TargetError('notCapable', "a loop disk (`disks: 'own'`) has only one crash state");
  }
}

/** Kills a member if it is running. With `loss`, this is a power failure. */
export async function crashMember(
  cluster: RunningCluster,
  name: string,
  loss?: PowerLoss,
): Promise<BuiltState | undefined> {
  // The kill comes first, so that no sync can finish while the disk is being shut down.
  if (membersInState(cluster, [name], 'down').length === 0) await cluster.kill(name);
  if (loss === undefined) return undefined;
  const log = cluster.gateOf?.(name)?.log;
  if (log === undefined) {
    await cluster.disk(name).cutPower();
    return undefined;
  }
  cluster.transcript?.endAt('a power failure');
  const { model, losses } = loss;
  return log.build({
    model,
    losses: typeof losses === 'function' ? losses(log.unsynced(model)) : losses,
  });
}

export class FileCallTrap {
  /** The call at which the fault was injected; undefined until the member has made it. */
  hit: FileCall | undefined;
  /** The first call that had to wait. */
  held: FileCall | undefined;
  private callsSinceHit = 0;
  private effect: Promise<BuiltState | undefined> | undefined;
  private readonly stopIntercepting: () => void;

  /** The trap also sees the calls of a member that starts later. */
  constructor(
    private readonly cluster: RunningCluster,
    private readonly member: string,
    private readonly options: TrapOptions,
  ) {
    const { intercept = (handler) => cluster.interceptFileCalls!(member, handler) } = options;
    this.stopIntercepting = intercept((call) => {
      if (this.hit === undefined && this.matches(call)) {
        this.hit = call;
        options.onHit?.(call);
        this.effect = this.inject(call);
        // An error is thrown by `remove`.
        this.effect.catch(() => undefined);
      }
      if (this.holds(call)) {
        this.held ??= call;
        return;
      }
      if (this.hit !== undefined) this.callsSinceHit += 1;
      call.proceed();
    });
  }

  /** Waits for a crash that is under way, and lets held calls proceed. Returns the crash state. */
  async remove(): Promise<BuiltState | undefined> {
    if (this.effect === undefined) {
      this.stopIntercepting();
      return undefined;
    }
    return this.effect.finally(this.stopIntercepting);
  }

  private matches(call: FileCall): boolean {
    const { at } = this.options;
    if (typeof at === 'function') return at(call);
    const unsynced = this.cluster.gateOf!(this.member)!.log!.unsynced(at.model);
    return at.losses.every(({ label }) => unsynced.has(label));
  }

  private holds(call: FileCall): boolean {
    const { hit } = this;
    const { at, fault, delayMs } = this.options;
    if (hit === undefined) return false;
    if (typeof at !== 'function') return call.prevents(at);
    // A store that ignores an error has acknowledged the write when it comes to that point again.
    // If it went further, it might rewrite the lost pages.
    return (
      call === hit ||
      (fault === 'error' && delayMs < Infinity && hit.call === 'sync' && call.point === hit.point)
    );
  }

  private async inject(call: FileCall): Promise<BuiltState | undefined> {
    const { cluster, member } = this;
    const { at, fault, delayMs, loss, crash } = this.options;
    if (fault === 'error') {
      cluster.allowExit(member);
      call.fail('EIO');
    }
    if (fault === 'hold' || delayMs === Infinity) return undefined;
    await (typeof at === 'function' ? pause(delayMs) : this.untilStuck());
    return crash ? crash() : crashMember(cluster, member, loss);
  }

  /** Waits while the member makes progress, so that it gets equally far on a busy machine. */
  private async untilStuck(): Promise<void> {
    for (let round = 0; round < progress.roundsMax; round += 1) {
      const before = this.callsSinceHit;
      await pause(progress.quietMs);
      // Calls may be waiting for this process.
      await setImmediate();
      if (this.callsSinceHit === before || this.callsSinceHit >= progress.callsMax) return;
    }
  }
}

export interface CallTrace {
  /** How often the member came to each crash point. */
  readonly points: ReadonlyMap<string, number>;
  /** The changes that it made, each with the most that was unsynced at once. Needs a log. */
  readonly unsynced: Readonly<Record<DiskModel, Unsynced>>;
}

/** Runs `work`, and traces the member's calls meanwhile if they can be intercepted. */
export async function traceCalls(
  cluster: RunningCluster,
  member: string,
  work: () => unknown,
): Promise<CallTrace> {
  const points = new Map<string, number>();
  const unsynced = { journal: new Map<string, number>(), posix: new Map<string, number>() };
  const gate = cluster.gateOf?.(member);
  const sample = () => diskModels.map((model) => gate?.log?.unsynced(model));
  let before = sample();
  const onCall = ({ point, proceed }: FileCall): void => {
    points.set(point, (points.get(point) ?? 0) + 1);
    const now = sample();
    for (const [i, model] of diskModels.entries()) {
      for (const [label, count] of now[i] ?? []) {
        const known = Math.max(before[i]!.get(label) ?? 0, unsynced[model].get(label) ?? 0);
        if (count > known) unsynced[model].set(label, count);
      }
    }
    before = now;
    proceed();
  };
  const stop = gate && cluster.interceptFileCalls!(member, onCall);
  try {
    await work();
    return { points, unsynced };
  } finally {
    stop?.();
  }
}

/** Kills all members and removes their data, so that their next start is a first one. */
export async function wipeAll(cluster: RunningCluster): Promise<void> {
  const names = allNames(cluster);
  await forEachMember(names, (name) => crashMember(cluster, name));
  await forEachMember(names, async (name) => {
    await cluster.wipe(name);
    const directory = cluster.dataDirectory!(name);
    await mkdir(directory, { recursive: true, mode: 0o700 });
    // A loop disk must not bring the old data back.
    await using handle = await open(directory);
    await handle.sync();
  });
}
