/** One form of one RPC, and how several of them are sent at once. */
import { allRpcs, type Rpc } from '../../../../src/api/schema';
import { sum } from '../../../../src/base/helpers/lists';
import type { RawCall } from '../../../../src/etcd/client/rawClient';
import { pause, pollUntil } from '../../../time/wait';
import { keyOf, type Fact, type Recording, type Seen } from '../facts';
import { formsOf, type Form } from './forms';
import { leases } from './samples';
import { conditionsOf, type Setting } from './settings';
import type { RecordTestbed } from './testbed';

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
/** An open stream is complete once the store has sent nothing for this long. */
const QUIET_MS = 150;
/** The proxy passes keep-alives on only twice a second. */
const FIRST_RESPONSE_MS = 900;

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

/** Returns the call of a fact, unless that is of an endpoint or of a plan. */
export function callIn({ subject, form = '', step }: Fact): Call | undefined {
  return step
    ? undefined
    : allCalls().find(({ rpc, name }) => rpc.name === subject && name === form);
}

export function factOf({ rpc, name }: Call, setting: Setting, seen: Seen): Fact {
  return { kind: 'call', subject: rpc.name, form: name, conditions: conditionsOf(setting), seen };
}

export function seenOf(call: Call, setting: Setting, recording: Recording | undefined): Seen {
  return recording?.facts.get(keyOf(factOf(call, setting, {})))?.seen ?? {};
}

/** Waits until each call has ended, or is left open by the store. */
export async function sendAll(
  testbed: RecordTestbed,
  batch: readonly Call[],
  setting: Setting,
): Promise<readonly RawCall[]> {
  const hasQuorum = setting.state !== 'noQuorum';
  const start = await testbed.senderFor(setting);
  if (hasQuorum) await testbed.settle(setting.way);
  const sent = batch.map(({ rpc, request }) => start(rpc.name, request));
  const due = (isDue: (call: Call) => unknown) =>
    sent.filter((_, i) => hasQuorum && isDue(batch[i]!));
  const progressOf = ({ messages, hasEnded }: RawCall): number =>
    messages.length + Number(hasEnded);
  await Promise.all(due(({ staysOpen }) => !staysOpen).map(({ ended }) => ended));
  const streams = due(
    ({ rpc, request }) => rpc.name === 'LeaseKeepAlive' || request['create_request'],
  );
  if (streams.length > 0)
    await pollUntil(() => streams.every(progressOf), { limitMs: FIRST_RESPONSE_MS });
  let progress = -1;
  while (progress !== sum(sent.map(progressOf)) && sent.some(({ hasEnded }) => !hasEnded)) {
    progress = sum(sent.map(progressOf));
    await pause(QUIET_MS);
    // This round trip makes the wait as much longer as the machine is slow.
    await start('Status', {}).ended;
  }
  for (const call of sent) if (!call.hasEnded) call.cancel();
  // The header of a watch at the proxy depends on whether it has joined another.
  for (const call of sent.filter(({ rpc }) => rpc === 'Watch' && setting.way === 'proxy'))
    call.messages = call.messages.map((one) => ({ ...(one as object), header: undefined }));
  return sent;
}
