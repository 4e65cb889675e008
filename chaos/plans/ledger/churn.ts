/**
 * Overwrites, deletes, transactions and leases beside the ledger's unique keys, so that a store
 * also frees and reuses space.
 *
 * A chain sends one request at a time on its own keys, and ends at the first that does not succeed.
 * So each member must hold what the chain had written either before that request or after it.
 */
import { findingKinds, findingOf } from '../../../models';
import { listed, shortened } from '../../../src/base/helpers/words';
import { prefixEnd, type EtcdClient } from '../../../src/etcd/client';
import { leavesOf, op, type EtcdKeyValue, type EtcdRequest } from '../../../src/history';
import type { Random } from '../../time/random';
import type { ProvenFinding } from '../../stage';
import type { Read } from '../../stage/writtenState';
import { comeback } from '../format/kinds';

const KEYS = 6;
/** From a part of a page to several pages. */
const valueSizes = [20, 20, 700, 5_000, 13_000];
/** Longer than any cluster of a search lives. */
const TTL_SECONDS = 86_400;
const FIRST_LEASE = 7_000_000;
const TIMEOUT_MS = 2_000;

type Entry = Pick<EtcdKeyValue, 'key' | 'value' | 'lease'>;

interface Contents {
  readonly entries: readonly Entry[];
  readonly hasLease: boolean;
}

function after(contents: Contents, request: EtcdRequest): Contents {
  let { entries, hasLease } = contents;
  for (const step of leavesOf(request)) {
    if (step.f === 'put' || step.f === 'delete') {
      const isRange = 'end' in step.value;
      entries = entries.filter(({ key }) => (isRange ? key < step.key : key !== step.key));
      if (step.f === 'put') entries = [...entries, { key: step.key, ...step.value }];
    } else {
      hasLease = step.f === 'leaseGrant';
      entries = entries.filter(({ lease }) => lease === undefined);
    }
  }
  return { entries, hasLease };
}

function describeEntries(entries: readonly Entry[]): string {
  const texts = entries.map(({ key, value, lease }) => {
    const details = `${value.length} bytes${lease === undefined ? '' : `, lease ${lease}`}`;
    return `${key} = ${shortened(value.replaceAll('.', ''), 20)} (${details})`;
  });
  return texts.length === 0 ? 'no key' : listed(texts.sort());
}

export class Chain {
  private readonly prefix: string;
  private readonly lease: string;
  /** The acknowledged contents, followed by those after a request whose outcome is unknown. */
  private possible: readonly Contents[] = [{ entries: [], hasLease: false }];
  private putCount = 0;
  writtenBytes = 0;

  constructor(
    private readonly client: Pick<EtcdClient, 'send'>,
    private readonly random: Random,
    number: number,
  ) {
    this.prefix = `/registry/churn/${number}/`;
    this.lease = String(FIRST_LEASE + number);
  }

  /** Returns a request of each kind. They are valid in this order, and so is each by itself. */
  requests(): readonly EtcdRequest[] {
    const { prefix, lease, random } = this;
    const [a, b, c] = random.shuffled([...Array(KEYS).keys()]).map((i) => prefix + i);
    const put = (key: string, options = {}) =>
      op.put(key, String(++this.putCount).padEnd(random.pick(valueSizes), '.'), options);
    const withLease: readonly EtcdRequest[] = this.possible[0]!.hasLease
      ? [put(a!, { lease }), put(b!, { lease }), { f: 'leaseRevoke', value: { lease } }]
      : [{ f: 'leaseGrant', value: { lease, ttlSeconds: TTL_SECONDS } }];
    return [
      put(a!),
      op.txn({ success: [op.delete(a!), put(b!), put(c!)] }),
      op.delete(b!),
      op.delete(c!, { end: prefixEnd(prefix) }),
      ...withLease,
    ];
  }

  /** Returns whether the request succeeded. If not, the chain must send no more. */
  async send(endpoint: number, request = this.random.pick(this.requests())): Promise<boolean> {
    const next = after(this.possible[0]!, request);
    this.possible = [...this.possible, next];
    for (const step of leavesOf(request))
      if (step.f === 'put') this.writtenBytes += step.value.value.length;
    const { type } = await this.client.send(request, { endpoint, timeoutMs: TIMEOUT_MS });
    if (type === 'ok') this.possible = [next];
    return type === 'ok';
  }

  /** Compares one member with the chain, which must not send meanwhile. */
  async check(member: string, read: Read): Promise<ProvenFinding | undefined> {
    const { prefix, lease, possible } = this;
    const { kvs } = await read(op.range(prefix, { end: prefixEnd(prefix) }));
    const hasLease = (await read({ f: 'leaseLeases', value: {} })).leases.includes(lease);
    const actual = describeEntries(kvs);
    const expected = [...new Set(possible.map(({ entries }) => describeEntries(entries)))];
    const hasKeys = expected.includes(actual);
    if (hasKeys && possible.some((one) => one.hasLease === hasLease)) return undefined;
    const observed = hasKeys
      ? `${member} ${hasLease ? 'has the revoked' : 'lacks the granted'} lease ${lease}`
      : `${member} has ${actual}, but the requests leave ${expected.join(', or else ')}`;
    const signature = `lost:${hasKeys ? 'lease' : 'overwrite'}`;
    const lacksNothing = possible.some(({ entries }) =>
      entries.every((entry) => actual.includes(describeEntries([entry]))),
    );
    const kind = { ...findingKinds.lost, ...((hasKeys ? hasLease : lacksNothing) && comeback) };
    return { finding: findingOf(kind, { observed, signature }), lines: [observed] };
  }
}
