/**
 * Imitates the compactor of one of several apiservers. Each periodically runs a txn on a shared
 * key. The winner stores the revision and compacts up to the one from its previous attempt; the
 * others learn the key's new version. Between attempts, the client sends ordinary reads.
 */
import { kvsOf, op, type RecordedCompletion, type RequestOf } from '../../history';
import type { Draw } from './draw';
import { ObjectReader } from './reader';
import { txnOutputOf, type KubernetesClient, type KubernetesRequest } from './requests';

/** The key that Kubernetes apiservers use to coordinate compaction. Some stores special-case it. */
export const COMPACTION_KEY = 'compact_rev_key';

/** Claims a round of compaction, if no other API server has done so since `version`. */
export function compactionClaim(version: number, revision: number): RequestOf<'txn'> {
  const key = COMPACTION_KEY;
  const compare = [op.compare(key, 'version', version)];
  return op.txn({ compare, success: [op.put(key, String(revision))], failure: [op.range(key)] });
}

export class Compactor implements KubernetesClient {
  private readonly reader: ObjectReader;
  /** The last seen version of `compact_rev_key`. */
  private version = 0;
  /** The revision to compact up to at the next attempt; 0 before the first attempt. */
  private savedRevision = 0;
  private revisionToCompact = 0;

  /** `isDue` is called before each request and returns whether to attempt a compaction now. */
  constructor(
    draw: Draw,
    private readonly isDue: () => boolean,
  ) {
    this.reader = new ObjectReader(draw);
  }

  next(): KubernetesRequest {
    const { revisionToCompact: toCompact, version, savedRevision: saved } = this;
    if (toCompact > 0) return { f: 'compact', value: { revision: toCompact } };
    if (!this.isDue()) return this.reader.next();
    return compactionClaim(version, saved);
  }

  observe(request: KubernetesRequest, completion: RecordedCompletion): void {
    if (request.f === 'compact') this.revisionToCompact = 0;
    else if (request.f === 'txn') this.onTxnResponse(completion);
    else this.reader.observe(request, completion);
  }

  private onTxnResponse(completion: RecordedCompletion): void {
    const output = txnOutputOf(completion);
    if (output === undefined) return;
    if (output.succeeded) {
      this.version += 1;
      this.revisionToCompact = this.savedRevision;
    } else this.version = kvsOf(output.results[0])[0]?.version ?? 0;
    // Save the revision even after losing the race, so the next winner compacts about as far.
    this.savedRevision = completion.rev ?? 0;
  }
}

/** Returns a function that is true once per interval, starting after the first interval. */
export function oncePerInterval(intervalMs: number, nowMs: () => number): () => boolean {
  let dueMs = nowMs() + intervalMs;
  return () => {
    const now = nowMs();
    if (now < dueMs) return false;
    dueMs = now + intervalMs;
    return true;
  };
}
