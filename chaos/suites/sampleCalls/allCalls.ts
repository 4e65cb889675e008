/** Every form of every RPC of the API. The record and the search for leaks both send them. */
import { allRpcs, type Rpc } from '../../../src/api/schema';
import { formsOf, type Form } from './forms';
import { leases } from './samples';

export interface Call extends Form {
  readonly rpc: Rpc;
  readonly service: string;
  /** Whether it changes nothing. A new RPC counts as a write. */
  readonly isRead: boolean;
  readonly staysOpen: boolean;
  /** Whether it names a lease of the fixture. */
  readonly needsLease: boolean;
}

const readNames = [
  /^(?:Range|Watch|Hash|Snapshot|Leader|Observe|Authenticate)/,
  /(?:Get|List|Leases|TimeToLive|KeepAlive|Status)$/,
];

let calls: readonly Call[] | undefined;

function callOf(rpc: Rpc, form: Form): Call {
  const { name, parent, methodKind } = rpc;
  const text = JSON.stringify(form.request);
  return {
    ...form,
    rpc,
    service: parent.name,
    isRead:
      name === 'Txn'
        ? !/request_(?:put|delete)/.test(text)
        : readNames.some((one) => one.test(name)),
    staysOpen: methodKind === 'bidi_streaming' || name === 'Observe',
    needsLease:
      name !== 'LeaseGrant' && [leases.own, leases.foreign].some((id) => text.includes(`:${id}`)),
  };
}

export function allCalls(): readonly Call[] {
  return (calls ??= [...allRpcs.values()].flatMap((rpc) =>
    formsOf(rpc.input).map((form) => callOf(rpc, form)),
  ));
}
