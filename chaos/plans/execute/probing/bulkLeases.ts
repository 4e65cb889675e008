/** Many leases at once. They have no keys, so their expiry adds no revision for the model. */
import { findingKinds } from '../../../../models';
import { LeaseService } from '../../../../src/api';
import { FIRST_BULK_LEASE, LONG_TTL_SECONDS } from '../../format/plan';
import type { Execution } from '../execution';

const CLIENTS = 8;
const SHORT_SECONDS_MAX = 5;
/** The TTLs differ, so that the order of expiry is not that of the grants. */
const ttlsSeconds = [LONG_TTL_SECONDS, 3, 2 * LONG_TTL_SECONDS, 1, LONG_TTL_SECONDS, 2];

export class BulkLeases {
  /** Whether each acknowledged lease outlasts the case. */
  private readonly granted = new Map<bigint, boolean>();
  private count = 0;

  constructor(private readonly execution: Execution) {}

  async grant(count: number, members: readonly number[]): Promise<void> {
    const end = this.count + count;
    this.execution.lines.push(`${CLIENTS} other clients ask for ${count} leases`);
    this.execution.sender.leases.noteGrant(LONG_TTL_SECONDS, performance.now());
    const grantAt = async (member: number): Promise<void> => {
      while (this.count < end) {
        this.execution.signal.throwIfAborted();
        const TTL = BigInt(ttlsSeconds[this.count % ttlsSeconds.length]!);
        const ID = FIRST_BULK_LEASE + BigInt(this.count++);
        const grant = { f: 'leaseGrant', value: { ttlSeconds: Number(TTL), lease: String(ID) } };
        if (this.execution.sender.client.leftOut(grant)) continue;
        const reply = await this.execution.call(member, LeaseService.leaseGrant, { ID, TTL });
        if (reply.type !== 'served') return;
        // The store chooses the TTL, and a case does not wait for one that it has made longer.
        const lasts = reply.value.TTL >= LONG_TTL_SECONDS;
        if (lasts || reply.value.TTL <= SHORT_SECONDS_MAX) this.granted.set(ID, lasts);
      }
    };
    await Promise.all(
      Array.from({ length: CLIENTS }, (_, i) => grantAt(members[i % members.length]!)),
    );
  }

  /** Ends the case unless each member comes to list exactly the leases with a long TTL. */
  async assertExpired(members: readonly number[]): Promise<void> {
    const { execution, granted } = this;
    const expected = 'only the leases whose TTL has not elapsed';
    const failure = { kind: findingKinds.noExpiry, symptom: 'wrong-leases', expected } as const;
    for (const member of granted.size > 0 ? members : []) {
      await execution.expect(failure, async () => {
        const list = await execution.call(member, LeaseService.leaseLeases, {});
        if (list.type !== 'served') return list.error;
        const listed = new Set(list.value.leases.map(({ ID }) => ID));
        const wrong = [...granted].find(([id, lasts]) => listed.has(id) !== lasts);
        if (wrong === undefined) return undefined;
        const [id, lasts] = wrong;
        Object.assign(failure, { kind: findingKinds[lasts ? 'earlyExpiry' : 'noExpiry'] });
        return `${execution.names[member]} ${lasts ? 'lacks' : 'still lists'} lease ${id}`;
      });
    }
  }
}
