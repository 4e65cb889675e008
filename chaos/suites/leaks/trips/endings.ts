/** Makes scripts of the calls, one for each way in which a request can end, and counts those. */
import { sum } from '../../../../src/base/helpers/lists';
import type { RawCall } from '../../../../src/etcd/client/rawClient';
import { inParallel } from '../../../stage';
import { isDisturbed } from '../../sampleCalls/admin';
import { base64 } from '../../sampleCalls/samples';
import { CONCURRENCY } from '../clusterSampler';
import { rpcOf, type Calls, type Variant } from './calls';
import { inBatches, times, type Port } from './port';
import { counts, removedMember, type Script } from './script';

export type Ending = 'served' | 'rejected' | 'abandoned' | 'timed out' | 'cut off';

/** Each of these reads or writes the whole database, or changes the members. */
const SLOW_RPC = /^(?:Defragment|Snapshot|Member(?!List))/;
/** Clients use these services all day. The proxy passes the others on, and is not sent them. */
const busyServices = ['KV', 'Lease', 'Watch', 'Lock', 'Election'];
const CALLS_PER_UNDO = 300;
/** Such a request is rarer than a served one, but whatever it leaves is larger too. */
const unfinishedCounts = { busy: 200, other: 40, large: 40, forwarded: 4 };

/** Clients send these with new names all day, so they get plainer words and more repetitions. */
const phrases: Readonly<Record<string, string>> = {
  Range: 'new key that is read',
  Put: 'key that is written and deleted',
  LeaseGrant: 'lease that is granted and revoked',
};

export function isSlow(variant: Variant): boolean {
  return SLOW_RPC.test(rpcOf(variant));
}

function isBusy({ forms }: Variant): boolean {
  return busyServices.includes(forms[0]!.service);
}

/** Names the request of a variant, as in "Put request". */
export function requestOf(variant: Variant): string {
  const { forms, isWaiting, isLarge } = variant;
  const name = `${rpcOf(variant)} ${forms[0]!.staysOpen ? 'stream' : 'request'}`;
  return `${isWaiting ? 'waiting ' : ''}${name}${isLarge ? ' with a large response' : ''}`;
}

export class Endings {
  /** How many requests have really ended in each way. */
  readonly counts = new Map<Ending, number>();

  /** What a store may rightly keep of a login, and for how long. */
  tokenCost: Pick<Script, 'allowance' | 'lingersMs'> = {};

  constructor(readonly calls: Calls) {}

  /** Counts how these calls have ended, and returns how many did so as intended. */
  tally(intended: Ending, endings: readonly (Ending | undefined)[]): number {
    for (const ending of endings)
      if (ending !== undefined) this.counts.set(ending, (this.counts.get(ending) ?? 0) + 1);
    return sum(endings.map((ending) => Number(ending === intended)));
  }

  /** The store serves or rejects the requests. A stream is closed once it has responded. */
  completed(variant: Variant): Script {
    const rpc = rpcOf(variant);
    const phrase = variant.hasNewName ? phrases[rpc] : undefined;
    // Each password is hashed.
    const isCostly = variant.isLarge || 'password' in variant.forms[0]!.request;
    const usual = isCostly ? counts.costly : phrase ? counts.usual : counts.rare;
    return {
      ...this.basicsOf(variant),
      id: rpc,
      what: phrase ?? describe(variant),
      ...(isSlow(variant) ? counts.slow : usual),
      repeat: (port, count) => this.complete(variant, port, count),
    };
  }

  /** The client cancels the requests while they are in flight. */
  abandoned(variant: Variant): Script {
    return {
      ...this.unfinished(variant),
      id: `abandoned-${rpcOf(variant)}`,
      what: `${requestOf(variant)} that is abandoned in flight`,
      repeat: (port, count) => this.abandon(variant, port, count),
    };
  }

  /** Returns what the scripts of a variant have in common whose requests are not completed. */
  unfinished(variant: Variant): Omit<Script, 'id' | 'what' | 'repeat'> {
    const usual = variant.isLarge ? 'large' : isBusy(variant) ? 'busy' : 'other';
    const count = unfinishedCounts[isForwarded(variant) ? 'forwarded' : usual];
    return { ...this.basicsOf(variant), ...(isSlow(variant) ? counts.slow : { count }) };
  }

  private basicsOf(variant: Variant): Omit<Script, 'id' | 'what' | 'count' | 'repeat'> {
    const rpc = rpcOf(variant);
    // Some boundaries crash etcd's proxy, which is for the record to report.
    const mayTakeProxy = isBusy(variant) && variant.forms[0]!.kind !== 'boundary';
    return {
      canTake: ({ role }) => role !== 'proxy' || mayTakeProxy,
      takesOneWay: isSlow(variant) && rpc !== 'Snapshot',
      ...(rpc === 'MemberAdd' && { allowance: removedMember }),
      ...(rpc === 'Authenticate' && variant.rejection === undefined && this.tokenCost),
    };
  }

  private async complete(variant: Variant, port: Port, count: number): Promise<number> {
    const { rpc, service, staysOpen } = variant.forms[0]!;
    const next = await this.calls.requestsOf(variant);
    const atOnce = concurrencyOf(variant);
    const all: RawCall[] = [];
    const sendStreams = async (size: number): Promise<void> => {
      const streams = times(size, () => port.start(rpc.name, next()));
      await port.abandon(streams);
      all.push(...streams);
    };
    const sendAndUndo = async (size: number): Promise<void> => {
      const sent: RawCall[] = [];
      await inParallel(size, atOnce, async () => sent.push(await port.call(rpc.name, next())));
      const mayWrite = variant.forms.some((form) => !form.isRead) && rpc.name !== 'Defragment';
      if (mayWrite && sent.some(({ error }) => !error)) await this.calls.undo(sent);
      all.push(...sent);
    };
    // etcd keeps a buffer as large as the largest burst of changes to its users.
    const perUndo = isSlow(variant) ? 1 : service === 'Auth' ? CONCURRENCY : CALLS_PER_UNDO;
    await (staysOpen
      ? inBatches(count, sendStreams, atOnce)
      : inBatches(count, sendAndUndo, perUndo));
    const intended = variant.rejection === undefined ? 'served' : 'rejected';
    return this.tally(intended, all.map(endingOf));
  }

  private async abandon(variant: Variant, port: Port, count: number): Promise<number> {
    const rpc = rpcOf(variant);
    const next = await this.calls.requestsOf(variant);
    const endings: (Ending | undefined)[] = [];
    const cancel = (call: RawCall): void => {
      endings.push(call.hasEnded ? endingOf(call) : 'abandoned');
      call.cancel();
    };
    const sendAndCancel = async (size: number): Promise<void> => {
      const sent = times(size, () => port.start(rpc, next()));
      // Half of them are canceled as soon as they are sent, which over HTTP is not known.
      const early = port.entrance.isHttp ? [] : sent.slice(Math.ceil(size / 2));
      await new Promise(setImmediate);
      early.forEach(cancel);
      const late = sent.filter((call) => !early.includes(call));
      // The store has begun with the rest once it has responded to one, or to a later request.
      await Promise.race([...late.map((call) => call.responded()), port.abandon([])]);
      late.forEach(cancel);
    };
    await inBatches(count, sendAndCancel, concurrencyOf(variant));
    await this.undoUnfinished([variant], port);
    return this.tally('abandoned', endings);
  }

  /** Undoes requests whose clients do not know whether they have taken effect. */
  async undoUnfinished(variants: readonly Variant[], port: Port): Promise<void> {
    const writes = variants.filter(({ forms }) => forms.some(({ isRead }) => !isRead));
    if (writes.length === 0) return;
    // This write queues behind those that the member still has.
    await port.call('DeleteRange', { key: base64('|') });
    const calls = writes.map((variant) => ({ rpc: rpcOf(variant), messages: [] }));
    await this.calls.undo(calls, true);
  }
}

/** Returns nothing for a call that got no response, as only its sender knows the cause. */
export function endingOf(call: RawCall): Ending | undefined {
  if (isDisturbed(call)) return undefined;
  return call.error === undefined ? 'served' : 'rejected';
}

/** etcd forwards each read of a lease on a connection of its own, which then stays open a while. */
function isForwarded({ forms }: Variant): boolean {
  return forms[0]!.service === 'Lease' && forms[0]!.isRead;
}

function concurrencyOf(variant: Variant): number {
  return isSlow(variant) || isForwarded(variant) ? 2 : CONCURRENCY;
}

function describe(variant: Variant): string {
  const { forms, rejection, hasNewName } = variant;
  if (rejection) return `${rpcOf(variant)} request that is rejected (${rejection})`;
  const request = `${requestOf(variant)}${hasNewName ? ' with a new name' : ''}`;
  if (forms[0]!.staysOpen) return `${request} that is opened and closed`;
  return `${request}${forms[0]!.isRead ? '' : ' and its undoing'}`;
}
