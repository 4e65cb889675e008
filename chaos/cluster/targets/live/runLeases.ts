/**
 * Tracks one run's leases in a live cluster. Their ids come from the run's own block, so that the
 * next run can distinguish leftovers from an application's leases. If a store picks the ids itself,
 * the ids that it returns count as the run's too.
 */

/** Each run has a block of 2^26 lease ids. `next()` assigns from the block's upper half. */
const BLOCK_BITS = 26n;
const FIRST_ASSIGNED = 1n << (BLOCK_BITS - 1n);
/** Number of lease id blocks that fit into the positive range of an int64. */
export const BLOCKS_MAX = 2 ** (63 - Number(BLOCK_BITS));

/** How long after its TTL a store may still keep a lease. */
const EXPIRY_GRACE_MS = 5_000;

export class RunLeases {
  /** Start of the run's block of lease ids. Workloads may choose their own ids above it. */
  readonly root: bigint;
  private assignedCount = 0n;
  private readonly storeAssigned = new Set<bigint>();
  /** Latest time, in milliseconds, at which each lease can still exist without a renewal. */
  private readonly untilMs = new Map<bigint, number>();

  constructor(
    block: number,
    private readonly now: () => number = () => performance.now(),
  ) {
    this.root = BigInt(block) << BLOCK_BITS;
  }

  /** Returns an unused lease id from the run's block. */
  next(): bigint {
    this.assignedCount += 1n;
    return this.root + FIRST_ASSIGNED + this.assignedCount;
  }

  /** Records that the store granted or renewed a lease. */
  recordGranted(id: bigint, ttlSeconds: number): void {
    if (!this.isOurs(id)) this.storeAssigned.add(id);
    this.untilMs.set(id, this.now() + ttlSeconds * 1_000 + EXPIRY_GRACE_MS);
  }

  recordRevoked(id: bigint): void {
    this.untilMs.delete(id);
  }

  /** The leases that may still exist, tracked here because not every user may list them. */
  get liveIds(): readonly bigint[] {
    const now = this.now();
    return [...this.untilMs].filter(([, untilMs]) => untilMs > now).map(([id]) => id);
  }

  isOurs(id: bigint): boolean {
    return this.isInBlock(id) || this.storeAssigned.has(id);
  }

  isInBlock(id: bigint): boolean {
    return id >> BLOCK_BITS === this.root >> BLOCK_BITS;
  }
}
