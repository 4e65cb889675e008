/** After a member has lost its leader or restarted, the same connection must work again. */
import type { FindingKind } from '../../../models';
import { pass, Undecided, type Stage } from '../../stage';
import { caseFailure, type Mismatch } from '../cases';
import { ObjectWriter } from '../objects';
import type { Situation } from '../situation';
import { untilServes } from '../snapshots/leftBehind';
import type { Listener } from '../watches/listener';
import { renewal, Renewals } from './renewals';
import { Watches } from './watches';

interface Outage {
  readonly name: string;
  /** Completes the title "Streams did not work after ...". */
  readonly what: string;
  /** Makes the first member unavailable, and ends that. `strict` requires a leader. */
  readonly cause: (stage: Stage, strict: Listener) => Promise<void>;
}

const ELECTION_MS = 500;
const LEASE_SECONDS = 600;
/** etcd ends the streams that require a leader after three election timeouts without one. */
const END_LIMIT_MS = 5 * ELECTION_MS;

const hasEnded = (stream: Listener): boolean => stream.of('ended').length > 0;

const outages: readonly Outage[] = [
  {
    name: 'no-leader',
    what: 'their member had lost its leader',
    cause: async (stage, strict) => {
      const { client, cluster, names } = stage;
      for (const name of names.slice(1)) await cluster.pause(name);
      const hasNoLeader = async () => (await cluster.status(names[0]!)).leaderId === 0n;
      await stage.until(`${names[0]} to lose its leader`, hasNoLeader);
      await client.range({ key: 'still' }, { requireLeader: true, timeoutMs: ELECTION_MS });
      await strict.until(() => hasEnded(strict), END_LIMIT_MS);
      for (const name of names.slice(1)) await cluster.resume(name);
    },
  },
  {
    name: 'restart',
    what: 'their member had restarted',
    cause: (stage) => stage.restart(stage.names.slice(0, 1), 'kill'),
  },
];

/** Grants a lease and renews it on the stream, or on a new one if the outage has ended it. */
async function checkRenewal(stage: Stage, old: Renewals): Promise<Mismatch | undefined> {
  const grant = () => stage.client.leaseGrant({ ttlSeconds: LEASE_SECONDS });
  const { lease } = (await stage.retried(grant)).value;
  using fresh = new Renewals(stage);
  const renewals = old.end === undefined ? old : fresh;
  const actual = await renewals.renew(lease);
  if (renewals.end !== undefined) throw new Undecided(actual);
  const expected = renewal(lease, LEASE_SECONDS);
  return actual === expected ? undefined : { actual, expected };
}

async function tryOutage(stage: Stage, outage: Outage): Promise<Mismatch | undefined> {
  using watches = new Watches(stage);
  using renewals = new Renewals(stage, { requireLeader: true });
  const writer = new ObjectWriter(stage);
  const key = outage.name;
  const request = { key, revision: await writer.write(key, 'before') };
  const streams = [true, false].map((requireLeader) =>
    watches.stream({ requireLeader, mayEnd: true }),
  );
  for (const stream of streams) {
    await (await watches.prepare(stream, request, 'a watch from before the outage')).until('event');
  }
  const early = await checkRenewal(stage, renewals);
  if (early !== undefined) throw new Undecided(early.actual);
  await outage.cause(stage, streams[0]!);
  await stage.untilHealed();
  await untilServes(stage, 0);
  await writer.write(key, 'after');
  const noLeaderCount = (): number =>
    streams.flatMap(({ messages }) => messages).filter(({ reason }) => reason === 'noLeader')
      .length;
  const noLeaderBefore = noLeaderCount();
  for (const stream of streams) {
    if (hasEnded(stream)) watches.ignore(stream);
    else await watches.open(stream, request, 'a new watch on a stream from before the outage');
  }
  streams.push(watches.stream({ requireLeader: true, mayEnd: true }));
  await watches.open(streams.at(-1)!, request, 'a watch on a new stream');
  const endedBefore = streams.filter(hasEnded).length;
  await writer.write(key);
  const mismatch = await watches.check(writer.changes);
  // On a busy machine, the member can lose its leader once more.
  const lostLeader = noLeaderCount() > noLeaderBefore;
  if (lostLeader || streams.filter(hasEnded).length > endedBefore) {
    throw new Undecided('a watch stream ended after the outage');
  }
  return mismatch ?? (await checkRenewal(stage, renewals));
}

function kindOf({ name, what }: Outage): FindingKind {
  return {
    kind: `streams-after-${name}`,
    category: 'events',
    failureTitle: `Watch or keep-alive streams did not work after ${what}`,
    effect: 'Clients miss changes or lose their leases, although the store has recovered.',
  };
}

export const streamsAfterOutages: Situation = {
  name: 'streams-after-outages',
  promise: 'After a member loses its leader or restarts, watches and renewals on it work again',
  failureTitle: 'Watch or keep-alive streams did not work after an outage',
  category: 'events',
  trigger: 'fault',
  isSentByKubernetes: true,
  needs: ['kill', 'pause', 'leader', 'ownStore'],
  skipReason: ({ description }) =>
    description.memberCount < 3 ? 'the test needs three members' : undefined,
  clusterOptions: { electionMs: ELECTION_MS },
  seconds: 9,
  run: async (stage) => {
    for (const outage of outages) {
      const failure = caseFailure(kindOf(outage), await tryOutage(stage, outage));
      if (failure !== undefined) return failure;
    }
    return pass({ outages: outages.length });
  },
};
