/** Checks what a case assumes of its long leases: they have the planned ids, and outlast it. */
import type { OutputOf } from '../../../../src/history';
import { SHORT_LEASE, type Request } from '../../format/plan';
import type { Failure } from '../failure';
import type { Reply } from '../checking/reply';
import { leasesIn } from '../../format/features';

export class LeaseLimits {
  private firstExpiryMs = Infinity;
  /** The planned ids in whose place the store has granted others. */
  private readonly renamed = new Set<string>();

  observe(request: Request, reply: Reply, sentMs: number): void {
    if (request.f !== 'leaseGrant' || (reply.type !== 'served' && reply.type !== 'lost')) return;
    const { lease = '0', ttlSeconds } = request.value;
    if (lease === '0') return;
    if (reply.type === 'served' && (reply.value as OutputOf<'leaseGrant'>).lease !== lease)
      this.renamed.add(lease);
    if (lease !== SHORT_LEASE) this.noteGrant(ttlSeconds, sentMs);
  }

  noteGrant(ttlSeconds: number, sentMs: number): void {
    this.firstExpiryMs = Math.min(this.firstExpiryMs, sentMs + ttlSeconds * 1_000);
  }

  /** Whether a request names a lease that the store knows by another id, if at all. */
  isMisdirected(request: Request): boolean {
    return this.renamed.size > 0 && leasesIn(request).some((lease) => this.renamed.has(lease));
  }

  /** On a slow machine, a case can outlast a lease. Its keys then rightly disappear. */
  doubtAbout({ crash, kind }: Failure): string | undefined {
    const mayFollow =
      !crash && kind.category !== 'outage' && performance.now() > this.firstExpiryMs;
    return mayFollow ? 'the plan took longer than one of its leases lasts' : undefined;
  }
}
