/** The cluster that sequences share. If the run started it, it is replaced when it breaks. */
import type { Crash } from '../../../models';
import type { EtcdClient, Failure } from '../../../src/client';
import { healCompanions } from '../../faults/healing';
import type { Stage } from '../../stage';
import type { UnexpectedExit } from '../../target';
import { pause, WaitTimeout } from '../../wait';

const RESTART_MS_DEFAULT = 20_000;
/** Fraction of the restart time limit that applies while a hang is being shrunk. */
const SHORT_TIMEOUT_SHARE = 0.2;
/** How long to wait for a crash, since a member can respond just before it exits. */
const CRASH_WAIT_MS = 500;
/** A member that crashes on this many restarts counts as being in a crash loop. */
const RESTARTS_MAX = 2;

/** A request got no response, so the state of the store is unknown. */
export class NoResponse extends Error {
  static of({ code, error }: Failure): NoResponse {
    return new NoResponse(`${code}: ${error}`);
  }
}

/** The members are running after a restart, but do not serve requests. */
export class Hang extends NoResponse {}

export class SearchedStore implements AsyncDisposable {
  /** Records no history, since a failure is shrunk before it is reported. */
  client: EtcdClient;

  /** `startCluster` starts an empty cluster; a live store has none. `restartMs` is a time limit. */
  constructor(
    public stage: Stage,
    private readonly startCluster?: () => Promise<Stage>,
    private readonly restartMs = RESTART_MS_DEFAULT,
  ) {
    this.client = stage.connect({ isRecorded: false });
  }

  /** Whether the store has no other clients, and may get requests that break it. */
  get isOwn(): boolean {
    return this.startCluster !== undefined;
  }

  get members(): readonly string[] {
    return this.stage.names;
  }

  /** The first unexpected exit of a member since this cluster was started. */
  get firstExit(): UnexpectedExit | undefined {
    return this.stage.cluster.unexpectedExits()[0];
  }

  /** Waits up to `limitMs` for a member to exit, and returns the exit. */
  async waitForExit(limitMs = CRASH_WAIT_MS): Promise<UnexpectedExit | undefined> {
    const endMs = performance.now() + limitMs;
    while (this.firstExit === undefined && performance.now() < endMs)
      await pause(20, this.stage.signal);
    return this.firstExit;
  }

  /** Kills all members at once and restarts them with their data. @throws Hang */
  async restart(isHasty: boolean): Promise<void> {
    const { cluster, names } = this.stage;
    await Promise.all(names.map((name) => cluster.kill(name)));
    await Promise.all(names.map((name) => cluster.start(name)));
    const limitMs = this.restartMs * (isHasty ? SHORT_TIMEOUT_SHARE : 1);
    await this.untilServing(() => this.firstExit !== undefined, limitMs);
  }

  /**
   * Restarts the crashed members and their helper processes, retrying if they crash again. Returns
   * `serves` on success, `crashes` for a crash loop, or `hangs` if they run but do not respond.
   */
  async restartCrashed(): Promise<Crash['afterRestart']> {
    const { cluster } = this.stage;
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
    this.stage = await this.startCluster!();
    this.client = this.stage.connect({ isRecorded: false });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stage.close();
  }

  private async untilServing(hasCrashed: () => boolean, limitMs = this.restartMs): Promise<void> {
    const serve = async (): Promise<boolean> => {
      const healthChecks = this.members.map((_, endpoint) =>
        this.client.healthy({ endpoint, timeoutMs: 500 }),
      );
      return (await Promise.all(healthChecks)).every(Boolean);
    };
    try {
      await this.stage.until('the members to serve again', () => hasCrashed() || serve(), limitMs);
    } catch (error) {
      if (!(error instanceof WaitTimeout)) throw error;
      throw new Hang(`no response for ${limitMs / 1_000} s after the restart`);
    }
  }
}
