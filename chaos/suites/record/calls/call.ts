/** Relates calls to the facts of a record, and sends several calls at once. */
import { sum } from '../../../../src/base/helpers/lists';
import type { RawCall } from '../../../../src/etcd/client/rawClient';
import { pause, pollUntil } from '../../../time/wait';
import { keyOf, type Fact, type Recording } from '../facts';
import { conditionsOf, type Setting } from './settings';
import type { RecordTestbed } from './testbed';
import type { Seen } from '../../sampleCalls/seen';
import { allCalls, type Call } from '../../sampleCalls/allCalls';
/** An open stream is complete once the store has sent nothing for this long. */
const QUIET_MS = 150;
/** The proxy passes keep-alives on only twice a second. */
const FIRST_RESPONSE_MS = 900;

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
