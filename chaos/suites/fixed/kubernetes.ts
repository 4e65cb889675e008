/** Tests that send only the requests Kubernetes sends, so they also run on stores such as kine. */
import { findingKinds } from '../../../models';
import { prefixEnd, type EtcdClient, type RequestOutcome } from '../../../src/etcd/client';
import { op, type TxnOutput } from '../../../src/history';
import { allOf, violation, pass, inParallel, noVerdict, watchMark } from '../../stage';
import { nthKey } from './filling';
import { withinResponsiveTime } from './responsiveWait';
import type { Situation } from '../harness/situation';
import { Listener } from './watches/listener';

const PREFIX = '/registry/pods/';
const everyPod = { key: PREFIX, end: prefixEnd(PREFIX) };
const LANES = 8;
/** Large enough that a list spans many packets, so its connection can break partway. */
const VALUE = 'x'.repeat(1_000);

/** Creates an object if it is missing, as an apiserver does. */
export function create(
  client: EtcdClient,
  key: string,
  { value = VALUE, lease = '', endpoint = 0 } = {},
): Promise<RequestOutcome<TxnOutput>> {
  const compare = [op.compare(key, 'mod', 0)] as const;
  const put = op.put(key, value, lease === '' ? {} : { lease });
  return client.txn({ compare, success: [put] }, { endpoint });
}

const LIST_ROUNDS = 25;

/** Checks that a list is never partial: informers would treat the missing objects as deleted. */
export const listWithoutDatabase: Situation = {
  name: 'lists-while-the-database-disconnects',
  promise: 'A list is either complete or an error, even if the database connection is reset',
  failureTitle:
    'A list returned the wrong number of objects when the database connection was reset',
  category: 'reads',
  trigger: 'fault',
  needs: ['companion', 'ownStore'],
  seconds: 25,
  tags: ['kubernetes'],
  run: async (stage) => {
    const { client, cluster, random, names } = stage;
    const companions = cluster.companions!;
    for (const name of names) cluster.allowExit(name);
    const count = 2_000 + random.integer(1_000);
    await inParallel(count, LANES, (i) => stage.retried(() => create(client, nthKey(PREFIX, i))));
    const startMs = performance.now();
    await stage.done(client.range(everyPod));
    const listMs = performance.now() - startMs;
    let answered = 0;
    let resets = 0;
    for (let round = 0; round < LIST_ROUNDS; round += 1) {
      const listing = client.range(everyPod, { endpoint: round % names.length });
      const early = await Promise.race([listing, stage.sleep(listMs * random.fraction())]);
      if (early === undefined) resets += 1;
      for (const { name } of companions.list()) companions.breakConnections(name);
      const outcome = await listing;
      if (outcome.type !== 'ok') continue;
      answered += 1;
      const { length } = outcome.value.kvs;
      if (length === count) continue;
      return violation(`${length} objects`, `${count} objects, or an error`, { step: outcome });
    }
    return pass({ lists: LIST_ROUNDS, answered, 'resets during a list': resets });
  },
};

const RACE_COUNT = 120;
const EVENT_LIMIT_MS = 3_000;
/** Further time to wait for a late event, so that the report can state its delay. */
const LATE_LIMIT_MS = 10_000;

/** Tests that concurrent creates of one key leave no revision gaps that delay a watch. */
export const watchAfterRaces: Situation = {
  name: 'events-after-refused-creations',
  promise: `A watch event arrives within ${EVENT_LIMIT_MS / 1_000} s after many rejected creates`,
  failureTitle: 'A watch event was late or missing after many rejected creates',
  category: 'events',
  trigger: 'client',
  needs: ['ownStore'],
  seconds: 12,
  tags: ['kubernetes'],
  run: async (stage) => {
    const { client, names } = stage;
    using listener = new Listener(stage);
    const { revision } = await stage.done(client.range(everyPod));
    listener.stream.create({ ...everyPod, revision: revision + 1, prevKv: true });
    let refused = 0;
    let isIndeterminate = false;
    for (let i = 0; i < RACE_COUNT; i += 1) {
      const key = `${PREFIX}contest-${i}`;
      const attempts = Array.from({ length: LANES }, (_, lane) =>
        create(client, key, { endpoint: lane % names.length }),
      );
      const responses = await Promise.all(attempts);
      isIndeterminate ||= responses.some(({ type }) => type === 'info');
      isIndeterminate ||= responses.every(({ type }) => type !== 'ok');
      refused += responses.filter((txn) => txn.type === 'ok' && !txn.value.succeeded).length;
    }
    await stage.retried(() => create(client, `${PREFIX}last`));
    const hasArrived = (): boolean => listener.messages.some(({ key }) => key === `${PREFIX}last`);
    const startMs = performance.now();
    const isOnTime = await withinResponsiveTime(stage, EVENT_LIMIT_MS, async () => {
      await stage.done(client.range({ key: client.healthKey }));
      return hasArrived();
    });
    const isLate = !isOnTime && (await stage.becomesTrue(LATE_LIMIT_MS, hasArrived));
    const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
    const expected = `the event within ${EVENT_LIMIT_MS / 1_000} s`;
    const step = watchMark();
    if (!isOnTime && !isLate) return violation(`no event within ${seconds} s`, expected, { step });
    const delay = isLate
      ? violation(`the last event after ${seconds} s`, expected, { step, cause: 'late' })
      : undefined;
    // The last event is a barrier, so every created object must have had its one event by now.
    const events = listener.of('event').length;
    const count = RACE_COUNT + 1;
    if (events === count) return delay ?? pass({ refused });
    if (isIndeterminate) return delay ?? noVerdict('some creates failed');
    const details = { step, kind: findingKinds.missed };
    const miss = violation(`${events} events`, `${count}, one for each created object`, details);
    return allOf([miss, delay])!;
  },
};
