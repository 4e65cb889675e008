/** Records how each call moves the counters and gauges of a member, and what a restart leaves. */
import { sendHttp, urlAt } from '../../../../src/etcd/client/http';
import { Unsupported } from '../../../stage';
import { pause } from '../../../time/wait';
import { seenOf, sendAll } from '../calls/call';
import { METRICS, metricsIn } from '../calls/endpoints';
import { plain } from '../calls/matrix';
import type { RecordTestbed } from '../calls/testbed';
import { TestbedProvider } from '../calls/testbedProvider';
import { keyOf, type Part, type PartContext, type Recording } from '../facts';
import type { Seen } from '../../sampleCalls/seen';
import { allCalls, type Call } from '../../sampleCalls/allCalls';

type Counts = ReadonlyMap<string, number>;

/** The fact with this subject names all counters of the build, moved or not. */
export const ALL_COUNTERS = 'all counters';
const RESTART = 'a restart';
/** A member counts some things a little after it has responded. */
const LINGER_MS = 15;
const TIMEOUT_MS = 5_000;

export function nameOfCounter(field: string): string {
  return field.split('{', 1)[0]!;
}

async function countsOf({ admin: { client } }: RecordTestbed): Promise<Counts> {
  await pause(LINGER_MS);
  const { url, tls } = client;
  const options = { tls, timeoutMs: TIMEOUT_MS };
  const response = await sendHttp(urlAt(METRICS, url, tls), options).catch(() => undefined);
  return new Map(Object.entries(metricsIn(response?.text ?? '').counts));
}

function movesBetween(before: Counts, after: Counts, ignored?: RegExp): Seen {
  const moves = [...after]
    .filter(([name]) => !ignored?.test(name))
    .map(([name, value]) => [name, value - (before.get(name) ?? 0)] as const);
  return Object.fromEntries(moves.flatMap(([name, move]) => (move ? [[name, String(move)]] : [])));
}

/** The options of a read rarely change what is counted, and each scrape costs 20 ms. */
function isCounted({ kind, name, service, isRead }: Call): boolean {
  const hasOptions = (service === 'KV' || service === 'Lease') && !isRead;
  return kind === 'ordinary' || (kind === 'option' && hasOptions && name.split('.').length <= 3);
}

async function recordCounters(recording: Recording, context: PartContext): Promise<void> {
  await using testbeds = new TestbedProvider(recording, context, [{}]);
  const first = await testbeds.current();
  const names = new Set([...(await countsOf(first)).keys()].map(nameOfCounter));
  if (names.size === 0) throw new Unsupported('the store has no metrics at its client port');
  const add = (subject: string, form: string, seen: Seen): void =>
    recording.add({ kind: 'counter', subject, form, seen });
  if (first.cluster.capabilities.has('stop')) {
    await first.restart(first.names, 'stop');
    await first.findLeader();
    // A gauge must say again what the store holds. How much a member replays depends on timing.
    const kept = [...(await countsOf(first))].filter(([name]) => /keys_|revision|lease/.test(name));
    add(RESTART, '', movesBetween(new Map(), new Map(kept)));
  }
  const needed = context.only?.map(keyOf);
  for (const call of allCalls().filter(isCounted)) {
    const [subject, form] = [call.rpc.name, call.name];
    const { outcome } = seenOf(call, {}, context.earlier);
    if (needed?.includes(keyOf({ subject, form, seen: {} })) === false) continue;
    if (outcome !== 'served' && outcome !== 'rejected') continue;
    const testbed = await testbeds.current();
    const { admin, fixture } = testbed;
    // A compaction would otherwise count what earlier calls have left.
    if (subject === 'Compact') await admin.send(subject, fixture.firstCompaction);
    const before = await countsOf(testbed);
    const sent = await sendAll(testbed, [call], {});
    const after = await countsOf(testbed);
    if (!call.isRead) await fixture.undo(sent);
    for (const field of after.keys()) names.add(nameOfCounter(field));
    // The other parts report a call that stops a member.
    if (admin.disturbedRpc || before.size * after.size === 0) await testbeds[Symbol.asyncDispose]();
    // The wait for a stream to fall silent sends further requests.
    else add(subject, form, movesBetween(before, after, call.staysOpen ? /unary/ : undefined));
  }
  add(ALL_COUNTERS, '', Object.fromEntries([...names].map((name) => [name, ''])));
}

export const countersPart: Part = {
  name: 'counters',
  after: plain,
  record: recordCounters,
};
