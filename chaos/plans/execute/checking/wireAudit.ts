/**
 * Applies the invariants of `responseFields.ts` to every call of a case, and checks its header and
 * its status code. This needs no model, so it also covers raw calls and the runner's own requests.
 */
import { describeFields } from '../../../../models/etcd/etcdDescribe';
import type { ResponseHeader } from '../../../../src/api';
import { capitalized, shortened } from '../../../../src/base/helpers/words';
import { plainMessage } from '../../../../src/etcd/client';
import type { WireTap } from '../../../../src/etcd/client/wireTap';
import { rpcs } from '../../calls/rpcs';
import { kinds } from '../../format/kinds';
import type { Step } from '../../format/plan';
import { inspections } from '../../format/requestShapes';
import type { Failure } from '../failure';
import {
  responseFields,
  rpcDefinitions,
  type CallFacts,
  type FieldCheck,
  type RpcName,
} from './responseFields';

interface Message {
  readonly header?: ResponseHeader | undefined;
  readonly rangeResponse?: Message;
  readonly ID?: bigint;
  readonly TTL?: bigint;
}

interface LeaseRecord {
  readonly ttls: bigint[];
  /** How many grants have neither a response nor a certain rejection. */
  openGrants: number;
  renewedMs: number;
}

interface KnownIds {
  cluster?: bigint;
  /** By the endpoint of each member. */
  readonly members: Map<string, bigint>;
}

interface Source {
  readonly service: string;
  readonly rpc: RpcName;
  readonly endpoint: string;
  readonly ids: KnownIds;
}

const TEXT_LENGTH_MAX = 300;
const rpcsByPath = new Map(
  Object.entries(rpcDefinitions).map(([name, { path }]) => [path as string, name as RpcName]),
);

function describe(message: unknown, omitted: readonly string[] = []): string {
  const fields = plainMessage(message, ['password', 'token', 'blob', ...omitted]);
  return shortened(describeFields(fields, true), TEXT_LENGTH_MAX);
}

export function wrongField(name: string, actual: string, expected: string): Failure {
  const [service, field] = name.split('.');
  const failureTitle = `A response of ${service} has the wrong ${field}`;
  const kind = { ...kinds.wrongField, failureTitle };
  return { kind, symptom: `field:${name}`, actual, expected };
}

/** Returns a failure for each field of a response that breaks its invariant. */
export function wrongFieldsOf(
  rpc: RpcName,
  response: object,
  facts: CallFacts<object, object>,
): readonly Failure[] {
  const checks = (responseFields as Partial<Record<RpcName, object>>)[rpc] ?? {};
  return Object.entries(checks).flatMap(([field, check]: [string, FieldCheck<object, object>]) => {
    if (!('holds' in check) || check.holds(response, facts)) return [];
    const actual = `${rpc} ${describe(facts.request)} -> ${describe(response, ['header'])}`;
    return wrongField(`${capitalized(rpc)}.${field}`, actual, `${field}: ${check.must}`);
  });
}

/** Returns a step that makes this call. A raw call cannot name a member, whose id will differ. */
function stepOf(rpc: RpcName, request: object): Step | undefined {
  const inspection = inspections.find((name) => name === rpc);
  if (inspection !== undefined) return { f: inspection };
  if (rpc === 'moveLeader') return { f: 'lead', member: 1 };
  if (rpc === 'leaseGrant') return { f: rpc, value: { lease: '1', ttlSeconds: 600 } };
  return rpcs[rpc]?.blank === undefined ? undefined : { f: 'call', rpc, request };
}

export class WireAudit {
  /** The first failure with each symptom. */
  readonly failures = new Map<string, Failure>();
  private ids: KnownIds = { members: new Map() };
  private readonly leases = new Map<bigint | undefined, LeaseRecord>();

  /** Members that are about to start without their data get new ids. */
  forgetIds(): void {
    this.ids = { members: new Map() };
  }

  readonly tap: WireTap = ({ endpoint, path }) => {
    const rpc = rpcsByPath.get(path)!;
    const service = /(\w+)\/\w+$/.exec(path)![1]!;
    // A stream may still deliver what its member sent before it was replaced.
    const source = { service, rpc, endpoint, ids: this.ids };
    let request: Message = {};
    let previous: Message | undefined;
    let [sentMs, renewedMs] = [0, -Infinity];
    const add = (failure: Failure): void => this.add({ ...failure, request: stepOf(rpc, request) });
    return {
      onRequest: (message) => {
        request = message as Message;
        sentMs = performance.now();
        if (request.ID && service === 'Lease') renewedMs = this.leaseOf(request.ID).renewedMs;
        if (rpc === 'leaseGrant') this.leaseOf(request.ID).openGrants += 1;
      },
      onResponse: (message) => {
        const response = message as Message;
        const record = this.leases.get(request.ID);
        const ttls = record?.openGrants === 0 && record.ttls.length > 0 ? record.ttls : undefined;
        const lease = { ttls, ageSeconds: (performance.now() - renewedMs) / 1_000 };
        // Only one message of a chunked response needs a header.
        const isChunk = rpc === 'rangeStream' || (rpc === 'snapshot' && previous !== undefined);
        const { header } = response.rangeResponse ?? response;
        if (header || !isChunk) this.checkHeader(source, header, add);
        for (const failure of wrongFieldsOf(rpc, response, { request, previous, lease }))
          add(failure);
        if (rpc === 'leaseGrant') this.leaseOf(response.ID).ttls.push(response.TTL!);
        if (rpc === 'leaseGrant' || (rpc === 'leaseKeepAlive' && response.TTL! > 0n))
          this.leaseOf(response.ID).renewedMs = sentMs;
        previous = response;
      },
      onEnd: (error) => {
        if (rpc === 'leaseGrant' && error?.type !== 'info')
          this.leaseOf(request.ID).openGrants -= 1;
        if (!error?.lacksCode) return;
        const actual = `${rpc} ${describe(request)} -> unknown: ${error.error}`;
        add(wrongField(`${service}.code`, actual, `the status code ${error.code}`));
      },
    };
  };

  private leaseOf(id: bigint | undefined): LeaseRecord {
    if (!this.leases.has(id))
      this.leases.set(id, { ttls: [], openGrants: 0, renewedMs: -Infinity });
    return this.leases.get(id)!;
  }

  private checkHeader(
    { service, rpc, endpoint, ids }: Source,
    header: ResponseHeader | undefined,
    add: (failure: Failure) => void,
  ): void {
    // A store that lacks these fields in its reads lacks them everywhere, which is one defect.
    if (this.failures.has('field:KV.header')) return;
    const { clusterId = 0n, memberId = 0n, raftTerm = 0n } = header ?? {};
    const actual = `${rpc} -> ${header ? `the header ${describe(header)}` : 'no header'}`;
    // A new member may report its status before it has heard of any term.
    if (!clusterId || !memberId || (!raftTerm && rpc !== 'status'))
      return add(wrongField(`${service}.header`, actual, 'a cluster id, a member id and a term'));
    const known = {
      clusterId: (ids.cluster ??= clusterId),
      memberId: ids.members.get(endpoint) ?? memberId,
    };
    ids.members.set(endpoint, known.memberId);
    if (known.clusterId !== clusterId || known.memberId !== memberId)
      add(wrongField(`${service}.ids`, actual, `as before, ${describe(known)}`));
  }

  private add(failure: Failure): void {
    if (!this.failures.has(failure.symptom)) this.failures.set(failure.symptom, failure);
  }
}
