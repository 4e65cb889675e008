/** The keys that the model does not follow: a cluster's initial keys, and those of a load. */
import { findingKinds } from '../../../../models';
import { op } from '../../../../src/history';
import { ROOT } from '../../../../src/etcd/kubernetes';
import { create } from '../../../../src/etcd/kubernetes/requests';
import { CaseFailure } from '../failure';
import type { Execution } from '../execution';
import { backgroundKeys } from './sender';

const BATCH_KEYS_MAX = 100;
const WRITERS = 8;
const WRITE_MS = 600;
/** The fault comes after this many writes of a load, and the load ends after twice as many. */
const LOAD_WRITES = 40;

export class Background {
  private readonly acknowledged: string[] = [];
  private writeCount = 0;

  private readonly loadPrefix: string;

  constructor(private readonly execution: Execution) {
    this.loadPrefix = `${execution.sender.isKubernetes ? ROOT : backgroundKeys.key}load/`;
  }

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

  /** Runs `act` while several clients write to these members. */
  async underLoad(members: readonly number[], act: () => Promise<void>): Promise<void> {
    const { execution } = this;
    let acting: Promise<void> | undefined;
    let count = 0;
    execution.lines.push(`${WRITERS} other clients write new keys, until the next step`);
    const write = async (member: number): Promise<void> => {
      while (count < 2 * LOAD_WRITES) {
        if (++count === LOAD_WRITES) (acting = act()).catch(() => undefined);
        const key = `${this.loadPrefix}${++this.writeCount}`;
        const reply = await execution.send(member, create(key, '1'), WRITE_MS);
        if (reply.type !== 'served') return;
        if ('succeeded' in reply.value && reply.value.succeeded === true)
          this.acknowledged.push(key);
      }
    };
    await Promise.all(
      Array.from({ length: WRITERS }, (_, i) => write(members[i % members.length]!)),
    );
    await (acting ?? act());
  }

  /** Ends the case if a member lacks an acknowledged key. */
  async assertKept(member: number): Promise<void> {
    const { execution, acknowledged } = this;
    // A raw call may delete any key.
    if (acknowledged.length === 0 || execution.used.has('calls')) return;
    const { key, end } = execution.sender.isKubernetes
      ? { key: this.loadPrefix, end: `${this.loadPrefix.slice(0, -1)}0` }
      : backgroundKeys;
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
      expected: `all ${acknowledged.length} acknowledged keys of the other clients`,
      actual: `${execution.names[member]} lacks ${missing.length} of them, such as "${missing[0]}"`,
    });
  }
}
