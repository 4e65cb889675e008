/**
 * Writes keys that are never written twice, and remembers which writes were acknowledged.
 *
 * Every read of such keys has one right answer, so no linearizability checker is needed. The keys
 * of each round (one attempt of a search) share a prefix, and can be read back in one request.
 */
import type { EtcdClient, RequestOutcome } from '../../../src/etcd/client';
import { op, type RequestOf } from '../../../src/history';
import type { Stage } from '../../stage';
import { pause } from '../../time/wait';
import { Background } from '../../stage/background';

export interface LedgerWrite {
  readonly key: string;
  readonly valueBytes: number;
  /** Set once the write was acknowledged. */
  acknowledgement?: { readonly revision: number; readonly member: string };
}

export type AcknowledgedWrite = Required<LedgerWrite>;

/** A linearizable read that missed a write which was acknowledged before the read was sent. */
export interface MissedWrite {
  readonly write: AcknowledgedWrite;
  readonly member: string;
  /** The revision in the read's response. */
  readonly revision: number;
}

/** Keys look like those of Kubernetes, because some stores can list no others. */
const PREFIX = '/registry/ledger/';
const VALUE_BYTES = 48;
const TIMEOUT_MS = 2_000;
/** Backoff after a failure, since requests to a dead member fail thousands of times a second. */
const FAILURE_PAUSE_MS = 20;

export function valueOf({ key, valueBytes }: LedgerWrite): string {
  return key.slice(PREFIX.length).padEnd(valueBytes, '.');
}

export function rangeOfRound(round: number): RequestOf<'range'> {
  return op.range(`${PREFIX}${round}/`, { end: `${PREFIX}${round}0` });
}

export function isAcknowledged(write: LedgerWrite): write is AcknowledgedWrite {
  return write.acknowledgement !== undefined;
}

export class Ledger {
  /** The writes that were sent in each round. The last round is the current one. */
  readonly rounds: LedgerWrite[][] = [[]];
  readonly client: EtcdClient;
  acknowledgedCount = 0;
  writtenBytes = 0;
  /** The first stale read. */
  missed: MissedWrite | undefined;
  private newest: AcknowledgedWrite | undefined;
  private fillerCount = 0;

  /** With `usesTransactions`, keys are created as Kubernetes creates them, instead of by a put. */
  constructor(
    private readonly stage: Stage,
    private readonly usesTransactions: boolean,
  ) {
    this.client = stage.connect({ isRecorded: false });
  }

  beginRound(): void {
    this.rounds.push([]);
  }

  /** Makes the outcome of every earlier write unknown, because all members have been wiped. */
  forget(): void {
    for (const [i, round] of this.rounds.entries())
      this.rounds[i] = round.map(({ key, valueBytes }) => ({ key, valueBytes }));
  }

  async write(
    endpoint: number,
    { valueBytes = VALUE_BYTES, timeoutMs = TIMEOUT_MS } = {},
  ): Promise<RequestOutcome<unknown>> {
    const round = this.rounds.at(-1)!;
    const key = `${PREFIX}${this.rounds.length - 1}/${round.length}`;
    const write: LedgerWrite = { key, valueBytes };
    round.push(write);
    const outcome = await this.create(key, valueOf(write), endpoint, timeoutMs);
    if (outcome.type !== 'ok') return outcome;
    const acknowledgement = { revision: outcome.revision, member: this.stage.names[endpoint]! };
    this.newest = Object.assign(write, { acknowledgement });
    this.acknowledgedCount += 1;
    return outcome;
  }

  /** Writes a value that is too large to be read back after every attempt. */
  writeFiller(endpoint: number, valueBytes: number): Promise<RequestOutcome<unknown>> {
    const key = `/registry/filler/${this.fillerCount++}`;
    return this.create(key, 'x'.repeat(valueBytes), endpoint, 5 * TIMEOUT_MS);
  }

  /** Reads the key that was acknowledged last, and notes it in `missed` if the member lacks it. */
  async readNewest(endpoint: number): Promise<RequestOutcome<unknown>> {
    const write = this.newest!;
    const read = await this.client.range(
      { key: write.key, limit: 1 },
      { endpoint, timeoutMs: TIMEOUT_MS },
    );
    if (read.type === 'ok' && read.value.kvs.length === 0)
      this.missed ??= { write, member: this.stage.names[endpoint]!, revision: read.revision };
    return read;
  }

  /**
   * Starts one client for each entry of `endpoints`, and returns a function that stops them. That
   * does not wait for open requests: their outcome is simply unknown until it arrives.
   */
  startClients(endpoints: readonly number[], request: 'write' | 'readNewest', pauseMs = 0) {
    const clients = new Background(this.stage, { count: endpoints.length }, async (i) => {
      const { type } = await this[request](endpoints[i]!);
      if (type !== 'ok' || pauseMs > 0) await pause(type === 'ok' ? pauseMs : FAILURE_PAUSE_MS);
    });
    return (): void => void clients.stop();
  }

  private async create(
    key: string,
    value: string,
    endpoint: number,
    timeoutMs: number,
  ): Promise<RequestOutcome<unknown>> {
    const options = { endpoint, timeoutMs };
    this.writtenBytes += value.length;
    if (!this.usesTransactions) return this.client.put({ key, value }, options);
    const compare = [op.compare(key, 'mod', 0)];
    const outcome = await this.client.txn({ compare, success: [op.put(key, value)] }, options);
    if (outcome.type !== 'ok' || outcome.value.succeeded) return outcome;
    // The key exists, so a proxy or the store has retried this request.
    return { type: 'info', code: 'alreadyExists', error: 'the key exists' };
  }
}
