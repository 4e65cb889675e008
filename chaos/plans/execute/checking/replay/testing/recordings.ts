/** Makes recordings of a correct store, for the tests of the replay. */
import { NaiveModel, OracleRejection } from '../../../../../../models/oracle/naiveModel';
import { rangeOfAllKeys } from '../../../../../../models/oracle/requests';
import type { TxnOperation, Write } from '../../../../../../src/history';
import { limitsOf } from '../../../../format/flags';
import type { Reply } from '../../reply';
import type { Recorded, RecordedWatch, Recording } from '../recording';
import { replay, type ReplayResult } from '../replay';

export interface Delivery {
  /** How long before and after its effect the client waits for a request. Default 1 ms. */
  readonly beforeMs?: number;
  readonly afterMs?: number;
  /** Changes what the client gets. Default: it gets the right reply. */
  readonly alter?: (reply: Reply) => Reply;
}

const TICK_MS = 10;

export const modelOptions = { limits: limitsOf([]), hasGaps: true, isKubernetes: false };

export const lost = (): Reply => ({ type: 'lost', error: 'timeout' });

export class RecordedStore implements Recording {
  readonly allKeys = rangeOfAllKeys;
  readonly model = new NaiveModel();
  readonly exchanges: Recorded[] = [];
  readonly watches: RecordedWatch[] = [];
  nowMs = 0;
  private readonly changedAtMs: number[] = [];

  send(request: TxnOperation | Write, delivery: Delivery = {}): this {
    const { beforeMs = 1, afterMs = 1, alter = (reply) => reply } = delivery;
    const reply = alter(this.apply(request));
    const times = { startMs: this.nowMs - beforeMs, endMs: this.nowMs + afterMs };
    this.exchanges.push({ request, reply, ...times, user: 'root', member: 'm1' });
    return this;
  }

  /** Changes the store without any client, as an expiry does. */
  apply(request: TxnOperation | Write): Reply {
    const { model } = this;
    this.nowMs += TICK_MS;
    const value = model.apply(request);
    this.changedAtMs[model.revision] ??= this.nowMs;
    if (!(value instanceof OracleRejection))
      return { type: 'served', value, revision: model.revision };
    return { type: 'rejected', error: value.message, isDenial: false, isCertain: true };
  }

  /** Adds a watch that has delivered these revisions. */
  watch(member = 'm1', start = 2, last = this.model.revision): this {
    const batches = this.model.events.slice(start, last + 1).map((events, i) => {
      return { revision: start + i, events, atMs: this.changedAtMs[start + i]! + 1 };
    });
    this.watches.push({ member, start, batches });
    return this;
  }

  check(isKubernetes = false): ReplayResult {
    return replay(this, { ...modelOptions, isKubernetes });
  }
}
