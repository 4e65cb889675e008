/** The correct store behind a faulty one: an in-process state machine whose leases expire. */
import type { Applied, Command, LeaseId } from '../../../src/reference/kv/types';
import type { LeaseBackend } from '../../../src/reference/server/services';
import { SoloBackend } from '../../../src/reference/server/services/testing/soloBackend';

export class TimedBackend extends SoloBackend {
  private readonly deadlines = new Map<LeaseId, NodeJS.Timeout>();
  private readonly renewedMs = new Map<LeaseId, number>();
  private lastId = 1000n;

  override readonly leases: LeaseBackend = {
    ttlSecondsMin: 1,
    newId: () => (this.lastId += 1n),
    all: () => this.machine.leases().map(({ id }) => id),
    keys: (id) => this.machine.leaseKeys(id),
    renew: (id) => Promise.resolve(this.renew(id)),
    timeToLive: (id) => {
      const lease = this.machine.lease(id);
      if (lease === undefined) return Promise.resolve(undefined);
      const { ttlSeconds } = lease;
      const ageMs = performance.now() - (this.renewedMs.get(id) ?? performance.now());
      const remainingSeconds = Math.max(0, ttlSeconds - Math.floor(ageMs / 1_000));
      return Promise.resolve({ grantedSeconds: ttlSeconds, remainingSeconds });
    },
  };

  constructor(private readonly expiresLeases = true) {
    super();
  }

  override async propose(command: Command): Promise<Applied> {
    const applied = await super.propose(command);
    if (command.kind === 'leaseGrant') this.renew(command.id);
    return applied;
  }

  close(): void {
    for (const deadline of this.deadlines.values()) clearTimeout(deadline);
  }

  private renew(id: LeaseId): number | undefined {
    const ttlSeconds = this.machine.lease(id)?.ttlSeconds;
    clearTimeout(this.deadlines.get(id));
    if (ttlSeconds === undefined || !this.expiresLeases) return ttlSeconds;
    this.renewedMs.set(id, performance.now());
    const revoke = (): void => void this.propose({ kind: 'leaseRevoke', id });
    this.deadlines.set(id, setTimeout(revoke, ttlSeconds * 1_000).unref());
    return ttlSeconds;
  }
}
