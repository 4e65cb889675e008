/** Tests how a member responds while it is partitioned, or removed without knowing it. */
import type { FindingKind } from '../../../../models';
import { AuthService, ElectionService, type Member } from '../../../../src/api';
import {
  toBuffer,
  toText,
  type RequestOutcome,
  type RequestOptions,
} from '../../../../src/etcd/client';
import { op } from '../../../../src/history';
import {
  allOf,
  violation,
  pass,
  noVerdict,
  type FailVerdict,
  type TestVerdict,
  type Stage,
} from '../../../stage';
import { TargetError } from '../../../cluster/targets/target';
import { grant, valueAt } from '../leases/leasedKeys';
import type { Situation } from '../../harness/situation';
import { cutOff, nonLeaders, untilServes } from '../snapshots/leftBehind';
import { lastList, listMembers } from './membership';

interface ReadResult {
  /** Whether the response shows the stale value; undefined if the read did not succeed. */
  readonly isOld: boolean | undefined;
  readonly outcome: RequestOutcome<unknown>;
}

type Read = (stage: Stage, options: RequestOptions) => Promise<ReadResult>;

async function probe<T>(
  read: Promise<RequestOutcome<T>>,
  isOld: (value: T) => boolean,
): Promise<ReadResult> {
  const outcome = await read;
  return { isOld: outcome.type === 'ok' ? isOld(outcome.value) : undefined, outcome };
}

const election = toBuffer('election');
const KEY = 'election/1';
const isOldValue = ({ kvs }: { readonly kvs: readonly { readonly value: string }[] }): boolean =>
  kvs[0]?.value === 'old';

/** Each kind of linearizable read. Lease queries are left out: etcd serves them from memory. */
const reads: Readonly<Record<string, Read>> = {
  get: ({ client }, options) => probe(client.range({ key: KEY }, options), isOldValue),
  'streamed get': ({ client }, options) =>
    probe(client.rangeStream({ key: KEY }, options), isOldValue),
  count: ({ client }, options) =>
    probe(client.range({ key: 'gone', countOnly: true }, options), ({ count }) => count > 0),
  comparison: ({ client }, options) => {
    const txn = { compare: [op.compare(KEY, 'value', 'old')], success: [op.range(KEY)] };
    return probe(client.txn(txn, options), ({ succeeded }) => succeeded);
  },
  'leader of an election': ({ client }, options) =>
    probe(client.call(ElectionService.leader, { name: election }, options), ({ kv }) => {
      return kv !== undefined && toText(kv.value) === 'old';
    }),
  'list of roles': ({ client }, options) =>
    probe(client.call(AuthService.roleList, {}, options), ({ roles }) => roles?.includes('old')),
};

/** Writes the values that will later be stale. Returns the read kinds that the store supports. */
async function writeOldState(stage: Stage): Promise<readonly string[]> {
  const { client } = stage;
  await stage.retried(() => client.txn({ success: [op.put(KEY, 'old'), op.put('gone', '')] }));
  await client.call(AuthService.roleAdd, { name: 'old' });
  const results = await Promise.all(Object.values(reads).map((read) => read(stage, {})));
  return Object.keys(reads).filter((_, i) => results[i]!.isOld);
}

/** Overwrites the old values. Returns the read kinds for which the write was acknowledged. */
async function writeNewState(
  stage: Stage,
  endpoint: number,
  names: readonly string[],
): Promise<readonly string[]> {
  const { client } = stage;
  await untilServes(stage, endpoint);
  const success = [op.put(KEY, 'new'), op.delete('gone')];
  await stage.retried(() => client.txn({ success }, { endpoint }));
  const deleted = await client.call(AuthService.roleDelete, { role: 'old' }, { endpoint });
  return names.filter((name) => deleted.type === 'ok' || name !== 'list of roles');
}

/** Sends all reads to one member at once. `answered` counts the correct responses. */
async function readAll(
  stage: Stage,
  names: readonly string[],
  options: { readonly endpoint: number; readonly timeoutMs: number },
): Promise<{ readonly stale: TestVerdict | undefined; readonly answered: number }> {
  const results = await Promise.all(names.map((name) => reads[name]!(stage, options)));
  const staleReads = names.filter((_, i) => results[i]!.isOld);
  const failureOf = (name: string, cause?: string): FailVerdict => {
    const { outcome: step } = results[names.indexOf(name)]!;
    return violation(actual, 'the current state, or an error', { step, cause });
  };
  const actual = `values that were already overwritten (stale reads: ${staleReads.join(', ')})`;
  return {
    // A stale get explains the other reads, but none of those explains another.
    stale: staleReads.includes('get')
      ? failureOf('get')
      : allOf(staleReads.map((name) => failureOf(name, name.replaceAll(' ', '-')))),
    answered: results.filter(({ isOld }) => isOld === false).length,
  };
}

/** How long a resumed member stays isolated, still believing in its old role. */
const ISOLATED_MS = 700;
/** Wait for etcd's first tick after resuming; until then it confirms reads with a quorum. */
const FIRST_TICK_MS = 100;

/** Partitions and pauses a member during `change`, then calls `query` just after it resumes. */
async function queryAfterPause<Changed, Result>(
  stage: Stage,
  victim: number,
  change: (other: number) => Promise<Changed>,
  query: (changed: Changed) => Promise<Result>,
): Promise<Result> {
  const { cluster, names } = stage;
  await cutOff(stage, victim);
  await cluster.pause(names[victim]!);
  const changed = await change((victim + 1) % names.length);
  await cluster.resume(names[victim]!);
  await stage.sleep(FIRST_TICK_MS);
  const querying = query(changed);
  await stage.sleep(ISOLATED_MS);
  await cluster.mendAll();
  const result = await querying;
  await stage.untilHealed();
  return result;
}

const partitionedReads: Situation = {
  name: 'reads-at-a-cut-off-member',
  promise: 'A partitioned member serves no stale linearizable read',
  failureTitle: 'A partitioned member served a stale linearizable read',
  category: 'reads',
  trigger: 'fault',
  needs: ['partition', 'pause', 'ownStore'],
  seconds: 12,
  run: async (stage) => {
    let kinds = 0;
    let answered = 0;
    for (const isLeader of [true, false]) {
      const names = await writeOldState(stage);
      const followers = await nonLeaders(stage);
      const leader = [...stage.names.keys()].find((member) => !followers.includes(member));
      const endpoint = isLeader && leader !== undefined ? leader : stage.random.pick(followers);
      const result = await queryAfterPause(
        stage,
        endpoint,
        (other) => writeNewState(stage, other, names),
        (changed) => readAll(stage, changed, { endpoint, timeoutMs: 5_000 }),
      );
      if (result.stale !== undefined) return result.stale;
      kinds = Math.max(kinds, names.length);
      answered += result.answered;
    }
    return pass({ 'kinds of reads': kinds, answered });
  },
};

/** A partitioned leader must not renew a revoked lease, which would mislead a lock holder. */
const partitionedRenewals: Situation = {
  name: 'renewals-at-a-cut-off-leader',
  promise: 'A partitioned leader renews no lease that the other members have revoked',
  failureTitle: 'A partitioned leader renewed a lease that had been revoked',
  category: 'locks',
  trigger: 'fault',
  needs: ['partition', 'pause', 'leader', 'ownStore'],
  seconds: 5,
  run: async (stage) => {
    const { client, names } = stage;
    await untilServes(stage, 0);
    const { id } = await grant(stage, 'held', { ttlSeconds: 600 });
    const { leader } = await stage.roles();
    const renew = () => client.leaseKeepAlive(id, { endpoint: leader });
    if ((await stage.done(renew())).value.ttlSeconds <= 0) return noVerdict('no initial renewal');
    const revoke = async (endpoint: number): Promise<void> => {
      await untilServes(stage, endpoint);
      await stage.done(client.leaseRevoke(id, { endpoint }));
    };
    const renewed = await queryAfterPause(stage, leader, revoke, renew);
    if (renewed.type !== 'ok') return noVerdict(`no TTL from ${names[leader]}: ${renewed.error}`);
    if (renewed.value.ttlSeconds <= 0) return pass({ renewals: 2 });
    const actual = `renewed for ${renewed.value.ttlSeconds} s`;
    return violation(actual, 'no such lease, or no response', {
      step: renewed,
      traits: ['renewed'],
    });
  },
};

/** More than two election timeouts, so an isolated member has requested votes by then. */
const CAMPAIGN_MS = 2_500;
const RETURN_COUNT = 3;

/** Restarts a removed member, which may already have exited on its own. */
async function restart({ cluster }: Stage, name: string): Promise<void> {
  await cluster.kill(name).catch((error: unknown) => {
    if (!(error instanceof TargetError && error.code === 'wrongState')) throw error;
  });
  await cluster.start(name);
  cluster.allowExit(name);
}

const removedMemberWrite: FindingKind = {
  kind: 'write-at-a-removed-member',
  failureTitle: 'A removed member acknowledged a write that the cluster does not have',
  category: 'data',
};
const stillListed: FindingKind = {
  kind: 'removed-member-listed',
  failureTitle: 'A removed member was listed as a member again',
  category: 'reads',
};
const disruption: FindingKind = {
  kind: 'removed-member-disrupts',
  failureTitle: 'A removed member caused an election each time it returned',
  category: 'outage',
};

const removedMemberReturns: Situation = {
  name: 'removed-member-asks-on',
  promise: 'A member unaware of its removal serves no stale read and disrupts no leader',
  failureTitle: 'A removed member served a stale linearizable read',
  category: 'reads',
  trigger: 'administrator',
  needs: ['partition', 'kill', 'leader', 'ownStore'],
  seconds: 25,
  run: async (stage) => {
    const { client, cluster, names } = stage;
    const old = await writeOldState(stage);
    const { leader, followers } = await stage.roles();
    const endpoint = stage.random.pick(followers);
    const name = names[endpoint]!;
    const others = names.filter((other) => other !== name);
    const { memberId } = await cluster.status(name);
    const isGone = (members: readonly Member[]) => members.every(({ ID }) => ID !== memberId);
    cluster.allowExit(name);
    await cutOff(stage, endpoint);
    await stage.retried(async (): Promise<RequestOutcome<unknown>> => {
      const outcome = await client.memberRemove(memberId, { endpoint: leader });
      // After a timeout, only the member list shows that the removal has succeeded.
      const list = await client.memberList({}, { endpoint: leader });
      return list.type === 'ok' && isGone(list.value.members) ? list : outcome;
    });
    const changed = await writeNewState(stage, leader, old);
    const hasElection = async (work: () => Promise<unknown>): Promise<boolean> => {
      const term = await stage.highest('raftTerm', others);
      await Promise.all([work(), stage.sleep(CAMPAIGN_MS)]);
      return (await stage.highest('raftTerm', others)) !== term;
    };
    // First measure without the removed member, since a busy machine has elections anyway.
    let alwaysDisrupts = !(await hasElection(() => Promise.resolve()));
    for (let i = 0; i < RETURN_COUNT; i += 1) {
      const options = { endpoint, timeoutMs: CAMPAIGN_MS };
      let result: TestVerdict | undefined;
      const hadElection = await hasElection(async () => {
        await (i === 0 ? cluster.mendAll() : restart(stage, name));
        const put = client.put({ key: `from-outside-${i}`, value: '1' }, options);
        result = (await readAll(stage, changed, options)).stale;
        const step = await put;
        if (step.type !== 'ok') return;
        if ((await valueAt(stage, `from-outside-${i}`, leader)) !== 'nothing') return;
        result = violation('the put succeeded, but the leader lacks its key', 'an error', {
          step,
          kind: removedMemberWrite,
        });
      });
      if (result !== undefined) return result;
      alwaysDisrupts &&= hadElection;
    }
    if (!isGone(await listMembers(stage, leader))) {
      return violation(`${name} is listed`, `no ${name}`, { step: lastList, kind: stillListed });
    }
    if (alwaysDisrupts) {
      // Measure without the removed member again, in case the machine became busy meanwhile.
      await cutOff(stage, endpoint);
      await untilServes(stage, leader);
      if (await hasElection(() => stage.sleep(RETURN_COUNT * CAMPAIGN_MS))) {
        return noVerdict(`the leader also changes without ${name}`);
      }
      return violation(`an election whenever ${name} came back`, 'no election', {
        kind: disruption,
      });
    }
    return pass({ 'kinds of reads': changed.length, returns: RETURN_COUNT });
  },
};

export const outsiderSituations: readonly Situation[] = [
  partitionedReads,
  partitionedRenewals,
  removedMemberReturns,
];
