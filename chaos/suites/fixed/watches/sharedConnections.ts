/** Scripted tests in which reads and a watch share one connection. */
import {
  violation,
  pass,
  noVerdict,
  watchMark,
  Unsupported,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { Background } from '../../../stage/background';
import { oneMemberAndClients, type Situation } from '../../harness/situation';

const VALUE_BYTES = 100_000;
const KEYS_COUNT = 10;
const READERS_COUNT = 16;
const EVENT_COUNT = 10;
const EVENT_EVERY_MS = 200;
/** An event that takes this long is late. The usual delay is milliseconds; this allows for load. */
const LATE_MS = 3_000;
/** Load delays reads too, so a late event proves starvation only if later reads pass it. */
const OVERTAKING_READS_MIN = 4;

/** Tests that large reads do not starve a watch, as Go's HTTP/2 scheduler may do with TLS. */
async function runEventsDuringReads(stage: Stage): Promise<TestVerdict> {
  const { client, cluster } = stage;
  if (cluster.access.tls === undefined) throw new Unsupported('the members do not use TLS');
  for (let i = 0; i < KEYS_COUNT; i++)
    await stage.done(client.put({ key: `large/${i}`, value: 'x'.repeat(VALUE_BYTES) }));
  const arrivals = new Map<string, number>();
  // Starvation can end the connection, which must not cast doubt on what was measured before.
  let endedMs: number | undefined;
  const stream = client.watch({
    onEnd: () => (endedMs = performance.now()),
    onResponse: (response) => {
      for (const { kv } of response.events) {
        arrivals.set(kv?.value.toString() ?? '', performance.now());
      }
    },
  });
  stream.create({ key: 'watched', revision: 1 });
  const readTimes: { readonly sentMs: number; readonly doneMs: number }[] = [];
  await using readers = new Background(stage, { count: READERS_COUNT }, async () => {
    const sentMs = performance.now();
    const outcome = await client.range({ key: 'large/', end: 'large0', serializable: true });
    if (outcome.type === 'ok') readTimes.push({ sentMs, doneMs: performance.now() });
  });
  const writer = stage.connect();
  await stage.until('the large reads to begin', () => readTimes.length > 0);
  const written = new Map<string, number>();
  for (let i = 0; i < EVENT_COUNT; i++) {
    const put = await writer.put({ key: 'watched', value: String(i) }, { timeoutMs: 5_000 });
    if (put.type === 'ok') written.set(String(i), performance.now());
    await stage.sleep(EVENT_EVERY_MS);
  }
  await stage.becomesTrue(LATE_MS, () => arrivals.size >= written.size);
  let starvedCount = 0;
  const delays = [...written].map(([value, writtenMs]) => {
    const arrivedMs = arrivals.get(value) ?? endedMs ?? performance.now();
    const { length } = readTimes.filter((one) => one.sentMs > writtenMs && one.doneMs < arrivedMs);
    if (arrivedMs - writtenMs >= LATE_MS && length >= OVERTAKING_READS_MIN) starvedCount += 1;
    return arrivedMs - writtenMs;
  });
  await readers.stop();
  stream.close();
  const reads = readTimes.length;
  const lateCount = delays.filter((delay) => delay >= LATE_MS).length;
  if (lateCount === 0 && delays.length === 0) return noVerdict('no put succeeded during the reads');
  if (lateCount === 0 && arrivals.size < delays.length) return noVerdict('the watch ended early');
  if (lateCount === 0) {
    // Report at least 1 ms: an event can precede its put's response, and 0 is no evidence.
    return pass({ events: delays.length, reads, 'longest ms': Math.ceil(Math.max(1, ...delays)) });
  }
  if (starvedCount === 0) return noVerdict('events were late, but so were the reads');
  const actual = `${lateCount} of ${delays.length} events did not arrive within ${LATE_MS} ms`;
  return violation(actual, 'timely watch events during the reads', { step: watchMark() });
}

export const eventsBesideReads: Situation = {
  name: 'events-beside-reads',
  promise: 'Events keep arriving during large reads on the same TLS connection',
  failureTitle: 'Large reads delayed the events of a watch on the same TLS connection',
  category: 'events',
  ...oneMemberAndClients,
  clusterOptions: { memberCount: 1, tls: true },
  seconds: 9,
  tags: ['measured'],
  run: runEventsDuringReads,
};
