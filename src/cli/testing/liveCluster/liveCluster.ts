/** A cluster in use by a test application, with a record of its state to detect side effects. */
import { setTimeout as pass } from 'node:timers/promises';

import { Application } from './application';
import type { EtcdMembers } from './etcdMembers';
import { checksOf, type SideEffectCheck } from './sideEffects';
import { Observer } from './observer';
import { unreadableRevisions } from './oldRevisions';
import type { OwnerClient } from './ownerClient';
import { stateOf, type StoreState } from './storeState';

/** How long a member may take to notice that a client is gone. */
const WATCHES_GONE_LIMIT_MS = 10_000;

export class LiveCluster implements Disposable {
  private constructor(
    private readonly members: EtcdMembers,
    private readonly client: OwnerClient,
    private readonly application: Application,
    private readonly observer: Observer,
    private readonly before: StoreState,
    private readonly requestsBefore: ReadonlyMap<string, number>,
    private readonly watchesBefore: number | undefined,
  ) {}

  /** Resolves once the test application has written its data, opened watches and begun writing. */
  static async start(members: EtcdMembers, client: OwnerClient): Promise<LiveCluster> {
    const application = await Application.prepare(client);
    const before = await stateOf(client);
    const observer = await Observer.start(client, application);
    const counts = await members.requestCounts();
    const watches = await members.watchCount();
    application.start();
    return new LiveCluster(members, client, application, observer, before, counts, watches);
  }

  /** Stops the test application's writes and checks the cluster for side effects. */
  async checks(): Promise<readonly SideEffectCheck[]> {
    const { application, members, observer } = this;
    await application.stopWriting();
    const after = await stateOf(this.client);
    const requestsAfter = await members.requestCounts();
    const firstRevision = Math.max(...this.before.revisions) + 1;
    return checksOf({
      before: this.before,
      after,
      requestsBefore: this.requestsBefore,
      requestsAfter,
      watchesBefore: this.watchesBefore,
      watchesAfter: await this.finalWatchCount(),
      unreadable: await unreadableRevisions(this.client, application.writes),
      missedEvents: await observer.problems(firstRevision),
      failures: application.failures,
      strayKeys: [...observer.strayKeys],
    });
  }

  [Symbol.dispose](): void {
    this.observer.close();
    this.application.close();
  }

  private async finalWatchCount(): Promise<number | undefined> {
    const deadline = performance.now() + WATCHES_GONE_LIMIT_MS;
    for (;;) {
      const count = await this.members.watchCount();
      if (count === this.watchesBefore || performance.now() > deadline) return count;
      await pass(100);
    }
  }
}
