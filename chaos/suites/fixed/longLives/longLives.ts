/** Compresses months of operation into seconds: many leaders, compactions and id wraparounds. */
import { findingKinds, type FindingKind } from '../../../../models';
import { allOf, violation, pass, noVerdict, type FailVerdict, type Stage } from '../../../stage';
import { shortLog } from '../../../cluster/targets/makeTarget';
import { nthKey } from '../filling';
import { grant, readValue } from '../leases/leasedKeys';
import { oneMemberAndClients, type Situation } from '../../harness/situation';
import { Listener } from '../watches/listener';
import { WatchCounter } from '../watches/watchCounter';

/** Simulated days, each with one leader change: enough terms to overflow a one-byte varint. */
const DAYS = 130;
const DAYS_IN_MONTH = 40;
const RENEWALS_IN_DAY = 8;
const TTL_SECONDS = 600;

/** @returns whether the leadership transfer succeeded. */
async function moveLeader(stage: Stage): Promise<boolean> {
  const { client, cluster, names } = stage;
  const endpoint = names.indexOf(await stage.leader());
  const { memberId } = await cluster.status(names[(endpoint + 1) % names.length]!);
  // Short timeout, since a request that is dropped during a transfer gets no response.
  return (await client.moveLeader(memberId, { endpoint, timeoutMs: 2_000 })).type === 'ok';
}

/** Defragments and kills a random member other than the first, which serves the watch. */
async function defragmentAndKill(stage: Stage): Promise<void> {
  const endpoint = 1 + stage.random.integer(stage.names.length - 1);
  await stage.client.defragment({ endpoint });
  await stage.restart([stage.names[endpoint]!], 'kill');
  await stage.untilHealed();
}

const ttlGrew: FindingKind = {
  kind: 'ttl-grew',
  failureTitle: 'The remaining TTL of a lease grew beyond the granted TTL',
  category: 'locks',
};

const monthsOfOperation: Situation = {
  name: 'months-in-seconds',
  promise: `A watch and a renewed lease survive ${DAYS} leader changes and several kills`,
  failureTitle:
    'A renewed lease or its key was gone after many leader changes, compactions and kills',
  category: 'locks',
  trigger: 'fault',
  needs: ['moveLeader', 'compaction', 'defragment', 'kill', 'leader', 'ownStore'],
  clusterOptions: { ...shortLog, partitions: false },
  seconds: 40,
  run: async (stage) => {
    const { client, names } = stage;
    const lease = await grant(stage, 'leased', { ttlSeconds: TTL_SECONDS });
    using listener = new Listener(stage);
    listener.request(1, () => ({ key: 'day', end: 'daz' }));
    await listener.mustReceive('created');
    const revisions: number[] = [];
    let leaders = 0;
    let compactions = 0;
    for (let day = 1; day <= DAYS; day += 1) {
      const via = (attempt: number) => ({ endpoint: (day + attempt) % names.length });
      const put = { key: nthKey('day', day % 7), value: String(day) };
      revisions.push((await stage.retried((attempt) => client.put(put, via(attempt)))).revision);
      for (let i = 0; i < RENEWALS_IN_DAY; i += 1) {
        const step = await stage.retried(() => client.leaseKeepAlive(lease.id, via(i)));
        if (step.value.ttlSeconds > 0) continue;
        return violation(`no such lease on day ${day}`, 'a renewal', { step });
      }
      const revision = listener.of('event').at(-1)?.revision;
      if (revision && (await client.compact({ revision }, via(0))).type === 'ok') compactions += 1;
      if (await moveLeader(stage)) leaders += 1;
      if (day % DAYS_IN_MONTH === 0) await defragmentAndKill(stage);
    }
    const left = await stage.retried(() => client.leaseTimeToLive({ lease: lease.id }));
    // A new leader adds one election timeout, but the extensions must not accumulate.
    if (left.value.ttlSeconds > 1.1 * TTL_SECONDS) {
      const actual = `${left.value.ttlSeconds} s left`;
      return violation(actual, `about ${TTL_SECONDS} s at most`, { step: left, kind: ttlGrew });
    }
    for (const endpoint of names.keys()) {
      const { value, step } = await readValue(stage, 'leased', endpoint);
      if (value !== '1') return violation(value, '1', { step });
    }
    const failure = await listener.failureAfter(revisions);
    // A member that falls behind and installs a snapshot may legitimately cancel its watches.
    const [end] = [...listener.of('canceled'), ...listener.of('ended')];
    if (end && failure?.kind === findingKinds.missed) return noVerdict(`the watch was ${end.text}`);
    if (failure) return failure;
    if (leaders < DAYS / 2) return noVerdict(`only ${leaders} of ${DAYS} leader changes succeeded`);
    return pass({
      leaders,
      compactions,
      events: revisions.length,
      renewals: DAYS * RENEWALS_IN_DAY,
    });
  },
};

/** Enough watches to overflow a 16-bit id. */
const WATCH_COUNT = 66_000;
const WATCHES_AT_ONCE = 1_000;
const RESTARTS = 3;
/** Enough leases to overflow the 8-bit counter that follows the timestamp in etcd's ids. */
const LEASES_PER_RESTART = 300;

async function checkWatchIds(stage: Stage): Promise<FailVerdict | undefined> {
  using watches = new WatchCounter(stage);
  const [first] = await watches.create([{ key: 'first' }]);
  const others = Array.from({ length: WATCHES_AT_ONCE }, () => ({ key: 'other' }));
  for (let made = 0; made < WATCH_COUNT; made += WATCHES_AT_ONCE) {
    const ids = await watches.create(others);
    if (ids.includes(first!) || new Set(ids).size < ids.length) {
      const actual = `a duplicate id after ${made.toLocaleString('en-US')} watches`;
      return violation(actual, 'a new id', { cause: 'watch-id' });
    }
    await watches.cancel(ids);
  }
  stage.note(`${WATCH_COUNT} watches were created and canceled while the key "first" was watched`);
  await watches.untilEvent(first!, () => stage.client.put({ key: 'first', value: '1' }));
  return undefined;
}

const idWraparound: Situation = {
  name: 'ids-that-come-round',
  promise: 'Generated watch and lease ids are unique, and reusing a lease id resets its deadline',
  failureTitle: 'A watch or a lease was given the id of another one',
  category: 'locks',
  ...oneMemberAndClients,
  needs: ['kill', 'ownStore'],
  clusterOptions: { memberCount: 1, electionMs: 100 },
  seconds: 25,
  run: async (stage) => {
    const { client } = stage;
    const ids = new Set<string>();
    for (let restart = 0; restart < RESTARTS; restart += 1) {
      await stage.restart(stage.names, 'kill');
      await stage.untilHealed();
      for (let i = 0; i < LEASES_PER_RESTART; i += 1) {
        const step = await stage.retried(() => client.leaseGrant({ ttlSeconds: TTL_SECONDS }));
        const { lease } = step.value;
        if (ids.has(lease)) return violation(`lease ${lease} a second time`, 'a new id', { step });
        ids.add(lease);
      }
    }
    const shortSeconds = 5;
    const oldLease = await grant(stage, 'of the first', { ttlSeconds: shortSeconds, lease: '7' });
    await stage.done(client.leaseRevoke(oldLease.id));
    // If the old lease's TTL has passed, a pending expiry could revoke the new lease with its id.
    if (performance.now() > oldLease.aliveUntilMs) return noVerdict('the lease was revoked late');
    await grant(stage, 'of the second', { ttlSeconds: TTL_SECONDS, lease: oldLease.id });
    const [failure] = await Promise.all([
      checkWatchIds(stage),
      stage.sleep((shortSeconds + 2) * 1_000),
    ]);
    const { value, step } = await readValue(stage, 'of the second', 0);
    if (value === 'nothing') {
      const details = { step, kind: findingKinds.earlyExpiry };
      const expected = `the key, because its lease lasts ${TTL_SECONDS} s`;
      return allOf([violation('no key', expected, details), failure])!;
    }
    return failure ?? pass({ leases: ids.size, watches: WATCH_COUNT });
  },
};

export const longLifeSituations: readonly Situation[] = [monthsOfOperation, idWraparound];
