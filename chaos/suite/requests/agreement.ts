/**
 * Runs one sequence of requests; after each request, all members must have the same data. No model
 * is used: this checks only that a request has the same effect everywhere. If the receiving member
 * rejects a request that the others apply, the replicas diverge permanently without any fault
 * (etcd-io/etcd#18667, all versions before 3.7).
 */
import { quoted } from '../../../models/etcd/etcdDescribe';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import { counted } from '../../../src/basics/words';
import { pause } from '../../wait';
import { describeResponse } from './comparison';
import type { ResponseDiff, SequenceResult } from './difference';
import type { Sandbox } from './sandbox';
import { readOwnKeys, type ModelStep, type SequenceStep } from './steps';
import { SequenceLog, type SearchedStore } from './store';

export async function runAgreement(
  store: SearchedStore,
  sandbox: Sandbox,
  steps: readonly SequenceStep[],
): Promise<SequenceResult> {
  const { client, members } = store;
  const log = new SequenceLog(store, sandbox);
  let keys = 0;
  for (const [i, step] of steps.entries()) {
    const member = i % members.length;
    log.record(step, member);
    const outcome = await client.send(step as ModelStep, sandbox.optionsFor(member));
    const hasResponse =
      outcome.type === 'ok' || (outcome.type === 'fail' && outcome.code !== 'unavailable');
    if (!hasResponse) throw log.noResponse(`${outcome.code}: ${outcome.error}`);
    await log.assertAlive();
    log.recordResponse(outcome.type === 'ok' ? 'done' : `rejected (${outcome.error})`);
    const sinceMs = performance.now();
    const views = await readAllMembers(store, sandbox, log);
    const [first, ...others] = views;
    if (others.every(({ text }) => text === first!.text)) {
      keys = Math.max(keys, first!.count);
      continue;
    }
    const keysDiffer = others.some(({ keys }) => keys !== first!.keys);
    const actual = views
      .map(({ keys, shown }, at) => `${members[at]} has ${keysDiffer ? keys : shown}`)
      .join('; ');
    const difference: ResponseDiff = {
      lines: log.lines,
      expected: 'the same data on every member',
      actual,
      sent: log.sent,
      wrong: 'agreement',
      offence: { sinceMs },
      shows: (await hasConverged(store, sandbox)) ? 'stale' : 'diverged',
      member: members[member],
      isRejected: outcome.type === 'fail',
    };
    return { answered: i + 1, unsupported: [], seen: {}, difference };
  }
  return { answered: steps.length, unsupported: [], seen: { 'keys read': keys } };
}

/** How long a lagging member gets to catch up when a finding is reproduced. */
const CATCH_UP_MS = 1_000;

/** Rereads all members and returns whether they agree now, which rules out divergence. */
async function hasConverged(
  { client, members }: SearchedStore,
  sandbox: Sandbox,
): Promise<boolean> {
  if (sandbox.isConfirmation) await pause(CATCH_UP_MS);
  const reads = await Promise.all(
    members.map((_, member) => client.send(readOwnKeys, sandbox.optionsFor(member))),
  );
  const views = reads.map((read, member) => {
    if (read.type !== 'ok') return member;
    const data = canonicalJson(sandbox.unmapRevisions(read.value, member));
    return `${read.revision - sandbox.newestRevision(member)} ${data}`;
  });
  return new Set(views).size === 1;
}

interface MemberView {
  /** Canonical form of the member's data and revision, for comparison with other members. */
  readonly text: string;
  readonly count: number;
  /** The member's data as text: `keys` has only the key names, `shown` the key-value pairs. */
  readonly keys: string;
  readonly shown: string;
}

async function readAllMembers(
  { client, members }: SearchedStore,
  sandbox: Sandbox,
  log: SequenceLog,
): Promise<readonly MemberView[]> {
  const views: MemberView[] = [];
  const newestRevisions = members.map((_, member) => sandbox.newestRevision(member));
  for (const endpoint of members.keys()) {
    const outcome = await client.send(readOwnKeys, sandbox.optionsFor(endpoint));
    if (outcome.type !== 'ok') {
      throw log.noResponse(`${outcome.code}: ${outcome.error}`);
    }
    const written = outcome.revision - newestRevisions[endpoint]!;
    if (endpoint === 0) {
      for (let i = 1; i <= written; i += 1) sandbox.recordWrite(newestRevisions[0]! + i, 0);
    }
    const output = sandbox.unmapRevisions(outcome.value, endpoint);
    const revisions = written === 0 ? 'no new revision' : counted(written, 'new revision');
    const names = output.kvs.map(({ key }) => quoted(key));
    views.push({
      text: `${written} ${canonicalJson(output)}`,
      count: output.kvs.length,
      keys: `${revisions}, ${names.length === 0 ? 'no keys' : `the keys ${names.join(', ')}`}`,
      shown: `${revisions}, ${describeResponse(output)}`,
    });
  }
  return views;
}
