/** The work that operators and clients give a member while some party is silent. */
import { create, update } from '../../../../src/etcd/kubernetes/requests';
import { kvsOf } from '../../../../src/history';
import type { ChoreName } from '../../format/trafficSteps';
import type { Model } from '../checking/model';
import type { Concurrency } from '../concurrency';
import type { Execution } from '../execution';
import { prefixBeside } from '../sending/traffic/trafficStore';
import type { Members } from '../members';

/** A chore may rightly wait for the silent party. Only the progress of others is judged. */
const CHORE_MS = 3_000;
const VALUE_BYTES_MAX = 100_000;
/** More than a connection and a server's queue of responses usually hold. */
const GROWTH_BYTES = 1_000_000;
const BALLAST_KEYS = 4;

export interface ChoreParts {
  readonly members: Members;
  readonly concurrency: Concurrency;
  readonly model: Model;
}

export class Chores {
  /** The prefix of the large values, which the silent clients ask for. */
  readonly ballastPrefix: string;
  /** The mod revision of each of those keys. */
  private readonly revisions = new Map<string, number>();
  private writeCount = 0;

  constructor(
    private readonly execution: Execution,
    private readonly parts: ChoreParts,
  ) {
    this.ballastPrefix = prefixBeside(execution.sender, 'ballast');
  }

  /** The step `silence` removes its own party. */
  async run(name: Exclude<ChoreName, 'remove'>, member: number): Promise<void> {
    if (name === 'grow') await this.grow(GROWTH_BYTES, member);
    else if (name === 'lead') await this.moveLeader(member);
    else if (name === 'compact' || name === 'compactPhysically')
      await this.compact(member, name === 'compactPhysically');
    else await this.execution.sendPlanned(member, { f: name }, CHORE_MS);
  }

  /** Overwrites a few keys with large values, and stops at the first write that is not served. */
  async grow(bytes: number, member: number): Promise<void> {
    const { execution, revisions } = this;
    const { requestBytes, hasSmallQuota } = this.parts.model.options.limits;
    const value = 'x'.repeat(Math.min(VALUE_BYTES_MAX, requestBytes / 2));
    for (let left = hasSmallQuota ? 0 : bytes; left > 0; left -= value.length) {
      execution.signal.throwIfAborted();
      const key = this.ballastPrefix + (this.writeCount++ % BALLAST_KEYS);
      const mod = revisions.get(key);
      const write = mod === undefined ? create(key, value) : update(key, mod, value);
      const reply = await execution.send(member, write, CHORE_MS);
      if (reply.type !== 'served') return;
      // After a write without a response, the guard fails and returns the key.
      const [kv] = reply.value.succeeded ? [] : kvsOf(reply.value.results[0]);
      revisions.set(key, kv?.mod ?? reply.revision);
    }
  }

  /** Compacts what some watch has already delivered, so that the log of changes stays complete. */
  private async compact(member: number, physical: boolean): Promise<void> {
    const { store } = this.parts.concurrency;
    const delivered = store.watches.positions.map(({ revision }) => revision);
    const revision = delivered.length > 0 ? Math.max(...delivered) : store.writtenRevision;
    this.parts.model.retention.noteChore(revision);
    const request = { f: 'compact', value: { revision, ...(physical && { physical }) } } as const;
    await this.execution.sendPlanned(member, request, CHORE_MS);
  }

  /** Moves the leadership to this member or, if it has that, to another one. */
  private async moveLeader(member: number): Promise<void> {
    const { execution } = this;
    const { client } = execution.sender;
    const { serving } = this.parts.members;
    const statuses = await Promise.all(
      serving.map((one) => execution.ask(one, (options) => client.status(options))),
    );
    const ids = statuses.map((one) => one.type === 'served' && one.value.header?.memberId);
    const leader = statuses.findIndex(
      (one, i) => one.type === 'served' && one.value.leader === ids[i],
    );
    const own = serving.indexOf(member);
    const id = ids[own === leader ? (own + 1) % serving.length : own];
    if (leader < 0 || !id || serving.length < 2) return;
    await execution.ask(serving[leader]!, (options) => client.moveLeader(id, options), CHORE_MS);
  }
}
