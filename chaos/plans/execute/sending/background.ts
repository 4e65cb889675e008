/** A cluster's initial keys, which the model does not follow. */
import { findingKinds } from '../../../../models';
import { op } from '../../../../src/history';
import { CaseFailure } from '../failure';
import type { Execution } from '../execution';
import { backgroundKeys } from './sender';

const BATCH_KEYS_MAX = 100;

export class Background {
  private readonly acknowledged: string[] = [];

  constructor(private readonly execution: Execution) {}

  /** Writes the first keys of a cluster. If the store rejects some, the trace says so. */
  async fill(count: number, txnOps: number): Promise<void> {
    const { execution, acknowledged } = this;
    while (acknowledged.length < count) {
      execution.signal.throwIfAborted();
      const length = Math.min(BATCH_KEYS_MAX, txnOps, count - acknowledged.length);
      const puts = Array.from({ length }, (_, i) =>
        op.put(`${backgroundKeys.key}${acknowledged.length + i}`, '1'),
      );
      const reply = await execution.send(0, op.txn({ success: puts }), execution.patienceMs);
      if (reply.type === 'lost' || reply.type === 'void')
        throw new Error(`the first keys could not be written: ${reply.error}`);
      if (reply.type !== 'served') {
        execution.lines.push(
          `the store takes only ${acknowledged.length} of those keys (${reply.error})`,
        );
        return;
      }
      acknowledged.push(...puts.map(({ key }) => key));
    }
  }

  /** Ends the case if a member lacks an acknowledged key. */
  async assertKept(member: number): Promise<void> {
    const { execution, acknowledged } = this;
    // A raw call may delete any key.
    if (acknowledged.length === 0 || execution.used.has('calls')) return;
    const { key, end } = backgroundKeys;
    const reply = await execution.send(member, op.range(key, { end }), execution.patienceMs);
    if (reply.type === 'lost' || reply.type === 'void')
      throw new Error(`the other keys could not be read: ${reply.error}`);
    // An alarm may forbid all reads.
    if (reply.type !== 'served') return;
    const keys = new Set(reply.value.kvs.map((kv) => kv.key));
    const missing = acknowledged.filter((one) => !keys.has(one));
    if (missing.length === 0) return;
    throw new CaseFailure({
      kind: findingKinds.missing,
      symptom: 'missing-writes',
      expected: `all ${acknowledged.length} initial keys`,
      actual: `${execution.names[member]} lacks ${missing.length} of them, such as "${missing[0]}"`,
    });
  }
}
