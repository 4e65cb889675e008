/** A cluster that the run started, and replaces whenever a request crashes or hangs a member. */
import type { Crash } from '../../../models';
import type { EtcdClient } from '../../../src/client';
import { healCompanions } from '../../faults/healing';
import type { Stage } from '../../stage';
import type { RunningCluster, UnexpectedExit } from '../../target';
import { pause, WaitTimeout } from '../../wait';
import { Hang, type SearchedStore } from './store';

const RESTART_MS_DEFAULT = 20_000;
/** Fraction of the restart time limit that applies while a hang is being shrunk. */
const SHORT_TIMEOUT_SHARE = 0.2;
/** How long to wait for a crash, since a member can respond just before it exits. */
const CRASH_WAIT_MS = 500;
/** A member that crashes on this many restarts counts as being in a crash loop. */
const RESTARTS_MAX = 2;

export class DisposableStore implements SearchedStore, AsyncDisposable {
  readonly isOwn = true;
  /** Countdown of requests. Once it reaches zero, every request is followed by a crash check. */
  uncheckedRequests = Infinity;

  /** Whether restarts get a shorter timeout. A hang found this way must be confirmed later. */
  hasShortTimeout = false;

  client: EtcdClient;

  /** `startCluster` starts a new, empty cluster. `restartMs` is the time limit for a restart. */
  constructor(
    public stage: Stage,
    private readonly startCluster: () => Promise<Stage>,
    private readonly restartMs = RESTART_MS_DEFAULT,
  ) {
    this.client = unrecordedClient(stage);
  }

  get cluster(): RunningCluster {
    return this.stage.cluster;
  }

  get members(): readonly string[] {
    return this.stage.names;
  }

  /** The first unexpected exit of a member since this cluster was started. */
  get firstExit(): UnexpectedExit | undefined {
    return this.cluster.unexpectedExits()[0];
  }

  /** A function that checks that no member crashed. Set only while looking for a crash's cause. */
  get areMembersAlive(): (() => Promise<boolean>) | undefined {
    if (this.uncheckedRequests === Infinity) return undefined;
    return async () => --this.uncheckedRequests >= 0 || (await this.waitForExit()) === undefined;
  }

  /** Waits up to `limitMs` for a member to exit, and returns the exit. */
  async waitForExit(limitMs = CRASH_WAIT_MS): Promise<UnexpectedExit | undefined> {
    const endMs = performance.now() + limitMs;
    while (this.firstExit === undefined && performance.now() < endMs)
      await pause(20, this.stage.signal);
    return this.firstExit;
  }

  /** Kills all members at once and restarts them with their data. @throws Hang */
  async restart(): Promise<void> {
    const { cluster, members } = this;
    await Promise.all(members.map((name) => cluster.kill(name)));
    await Promise.all(members.map((name) => cluster.start(name)));
    await this.untilServing(() => this.firstExit !== undefined);
  }

  /**
   * Restarts the crashed members and their helper processes, retrying if they crash again. Returns
   * `serves` on success, `crashes` for a crash loop, or `hangs` if they run but do not respond.
   */
  async restartCrashed(): Promise<Crash['afterRestart']> {
    const { cluster } = this;
    for (let starts = 1; ; starts += 1) {
      const exitCount = cluster.unexpectedExits().length;
      const hasCrashed = (): boolean => cluster.unexpectedExits().length > exitCount;
      const downMembers = cluster.members().filter(({ state }) => state === 'down');
      try {
        await healCompanions(cluster, []);
        await Promise.all(downMembers.map(({ name }) => cluster.start(name)));
        await this.untilServing(hasCrashed);
      } catch (error) {
        // A crash at startup (of a database, for example) also throws; it is handled below.
        if (!hasCrashed()) return error instanceof Hang ? 'hangs' : undefined;
      }
      // Wait briefly, because a member may crash just after its first response.
      if (!hasCrashed()) await pause(CRASH_WAIT_MS, this.stage.signal);
      if (!hasCrashed()) return 'serves';
      if (starts === RESTARTS_MAX) return 'crashes';
    }
  }

  /** Replaces the cluster with an empty one. */
  async renew(): Promise<void> {
    await this.stage.close();
    this.stage = await this.startCluster();
    this.client = unrecordedClient(this.stage);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stage.close();
  }

  private async untilServing(hasCrashed: () => boolean): Promise<void> {
    const serve = async (): Promise<boolean> => {
      const healthChecks = this.members.map((_, endpoint) =>
        this.client.healthy({ endpoint, timeoutMs: 500 }),
      );
      return (await Promise.all(healthChecks)).every(Boolean);
    };
    const limitMs = this.restartMs * (this.hasShortTimeout ? SHORT_TIMEOUT_SHARE : 1);
    try {
      await this.stage.until('the members to serve again', () => hasCrashed() || serve(), limitMs);
    } catch (error) {
      throw error instanceof WaitTimeout ? new Hang(limitMs) : error;
    }
  }
}

/** Returns a client that records no history, since a failure is shrunk before it is reported. */
export function unrecordedClient(stage: Stage): EtcdClient {
  return stage.connect({ isRecorded: false });
}
