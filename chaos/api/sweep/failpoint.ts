/** Watches the calls of some members during one run of the work, and injects at most one fault. */
import {
  drawLosses,
  everything,
  failedPages,
  fileOf,
  type BuiltState,
  type DiskModel,
  type Unsynced,
} from '../../../src/base/disk/crashState';
import {
  CRASH_DELAY_MS,
  crashMember,
  FileCallTrap,
  type PowerLoss,
} from '../../cluster/faults/fileCallTrap';
import type { FileCall, FileCallHandler } from '../../cluster/targets/intercepted';
import type { Random } from '../../time/random';
import type { RunningCluster } from '../../cluster/targets/target';
import { pause, settleAll } from '../../time/wait';
import type { PendingCall, Visit } from './visit';

/** How long a call is held, or a member runs on after an error. */
const AFTER_HIT_MS = 200;

export interface FailpointOptions {
  readonly model: DiskModel;
  readonly random: Random;
  /** Whether the sweep has power failures. A kill then makes all changes durable first. */
  readonly hasPower: boolean;
  readonly isExcluded: (file: string) => boolean;
  /** Is asked at each call, until it returns a visit. */
  readonly choose: (pendingCall: PendingCall) => Visit | undefined;
}

/** What a fault has done. */
export interface Injection {
  readonly visit: Visit;
  readonly members: readonly string[];
  /** The call at which a member waited. A member that synced nothing may have waited at none. */
  readonly call: FileCall | undefined;
  /** The crash state of each member, if it lost changes. The member with that call comes first. */
  readonly states: ReadonlyMap<string, BuiltState>;
}

export class Failpoint {
  visit: Visit | undefined;
  /** Resolves once a visit has been chosen. */
  readonly hit: Promise<void>;
  private onHit!: () => void;
  private readonly handlers = new Map<string, FileCallHandler>();
  private readonly stops: (() => void)[];
  private readonly states = new Map<string, BuiltState>();
  private trap: FileCallTrap | undefined;
  private victims: readonly string[];

  constructor(
    private readonly cluster: RunningCluster,
    members: readonly string[],
    private readonly options: FailpointOptions,
  ) {
    this.hit = new Promise((resolve) => (this.onHit = resolve));
    this.victims = members;
    // Only the first member's calls choose the moment. The others crash with it.
    const [watched] = members;
    let isFirst = true;
    this.stops = members.map((name) =>
      cluster.interceptFileCalls!(name, (call) => {
        if (this.visit === undefined && name === watched) {
          const { point, file } = call;
          const visit = options.choose({ point, file, isFirst, unsynced: this.sample(name) });
          isFirst = false;
          if (visit !== undefined) this.spring(visit);
        }
        (this.handlers.get(name) ?? call.proceed)(call);
      }),
    );
  }

  /** Lets all waiting calls proceed, and stops watching. */
  remove(): void {
    for (const stop of this.stops) stop();
  }

  /** Waits until the chosen visit has had its effect. Without one, `visit` crashes the members. */
  async finish(visit: Visit): Promise<Injection> {
    try {
      if (visit.fault === 'hold') await pause(AFTER_HIT_MS);
      await (this.trap ? this.trap.remove() : this.crash(visit));
      return { visit, members: this.victims, call: this.trap?.held, states: this.states };
    } finally {
      this.remove();
    }
  }

  private sample(name: string): PendingCall['unsynced'] {
    const samples: Partial<Record<DiskModel, Unsynced>> = {};
    const { log } = this.cluster.gateOf!(name)!;
    return (model) => (samples[model] ??= log?.unsynced(model) ?? new Map());
  }

  private spring(visit: Visit): void {
    const { fault, point, state } = (this.visit = visit);
    const isCrash = fault === 'kill' || fault === 'power';
    if (!isCrash) this.victims = this.victims.slice(0, 1);
    for (const [i, name] of this.victims.entries()) {
      const isLeading = i === 0;
      const trap = new FileCallTrap(this.cluster, name, {
        fault,
        at: point === undefined ? state! : (call) => call.point === point,
        delayMs: !isLeading ? Infinity : isCrash ? CRASH_DELAY_MS : AFTER_HIT_MS,
        crash: () => this.crash(visit),
        intercept: (handler) => (this.handlers.set(name, handler), () => undefined),
      });
      if (isLeading) this.trap = trap;
    }
    this.onHit();
  }

  private async crash(visit: Visit): Promise<undefined> {
    const { cluster, victims } = this;
    // All members are dead before the first one loses anything.
    await settleAll(victims.map((name) => crashMember(cluster, name)));
    for (const name of victims) {
      const hasLog = cluster.gateOf!(name)!.log !== undefined;
      const loss = hasLog || visit.fault === 'power' ? this.lossOf(visit) : undefined;
      const built = await crashMember(cluster, name, loss);
      if (built && visit.fault !== 'kill') this.states.set(name, built);
    }
    return undefined;
  }

  private lossOf({ fault, state, isDrawn }: Visit): PowerLoss | undefined {
    const { model, random, hasPower, isExcluded } = this.options;
    if (fault === 'kill') return hasPower ? { model, losses: [] } : undefined;
    if (fault === 'error') return { model, losses: failedPages };
    const losses = (all: Unsynced) => {
      const unsynced = new Map([...all].filter(([label]) => !isExcluded(fileOf(label))));
      return isDrawn && unsynced.size > 0 ? drawLosses(unsynced, random) : everything(unsynced);
    };
    return state ?? { model, losses };
  }
}
