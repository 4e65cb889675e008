/**
 * Runs one sequence of requests; after each request, all members must have the same data. No model
 * is used: this checks only that a request has the same effect everywhere. If the receiving member
 * rejects a request that the others apply, the replicas diverge permanently without any fault
 * (etcd-io/etcd#18667, all versions before 3.7).
 */
import { quoted } from '../../../models/etcd/etcdDescribe';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import { counted } from '../../../src/basics/words';
import type { RangeOutput } from '../../../src/history';
import { pause } from '../../wait';
import { describeResponse } from '../../plans/run/comparison';
import type { ResponseDiff } from './difference';
import { readOwnKeys, type ModelStep, type Sequence } from '../../plans/draw/sequences';
import { NoResponse } from './store';
import type { Trial } from './trial';

/** How long a lagging member gets to catch up when a finding is reproduced. */
const CATCH_UP_MS = 1_000;

/** The data of one member, and how many revisions it has added. */
interface View {
  readonly written: number;
  readonly output: RangeOutput;
}

export async function runAgreement(
  trial: Trial,
  steps: Sequence,
): Promise<ResponseDiff | undefined> {
  const { seen, store } = trial;
  for (const step of steps) {
    const member = trial.nextMember();
    trial.record(step, member);
    const outcome = await trial.send(step as ModelStep, member);
    if (outcome.type === 'info' || (outcome.type === 'fail' && outcome.code === 'unavailable'))
      throw NoResponse.of(outcome);
    await trial.assertAlive();
    trial.recordResponse(outcome.type === 'ok' ? 'done' : `rejected (${outcome.error})`);
    const sinceMs = performance.now();
    const views = await readViews(trial);
    if (areEqual(views)) {
      seen['keys read'] = Math.max(seen['keys read'] ?? 0, views[0]!.output.kvs.length);
      continue;
    }
    if (trial.isConfirmation) await pause(CATCH_UP_MS);
    const hasConverged = await readViews(trial).then(areEqual, () => false);
    const showsValues = areEqual(views.map((view) => describeView(view, false)));
    const texts = views.map(
      (view, i) => `${store.members[i]} has ${describeView(view, showsValues)}`,
    );
    return {
      expected: 'the same data on every member',
      actual: texts.join('; '),
      wrong: 'agreement',
      offence: { sinceMs, correct: hasConverged ? undefined : { type: 'agreement' } },
      shows: hasConverged ? 'stale' : 'diverged',
      member: store.members[member],
      isRejected: outcome.type === 'fail',
    };
  }
  return undefined;
}

function areEqual(items: readonly unknown[]): boolean {
  return new Set(items.map(canonicalJson)).size === 1;
}

async function readViews(trial: Trial): Promise<readonly View[]> {
  const { sandbox, store } = trial;
  const views: View[] = [];
  for (const [member, newest] of store.members.map((_, i) => sandbox.newestRevision(i)).entries()) {
    const { revision, value } = await trial.read(readOwnKeys, member);
    if (member === 0) for (let at = newest + 1; at <= revision; at++) sandbox.recordWrite(at, 0);
    views.push({ written: revision - newest, output: sandbox.unmapRevisions(value, member) });
  }
  return views;
}

function describeView({ written, output }: View, showsValues: boolean): string {
  const revisions = written === 0 ? 'no new revision' : counted(written, 'new revision');
  if (showsValues) return `${revisions}, ${describeResponse(output)}`;
  const names = output.kvs.map(({ key }) => quoted(key));
  return `${revisions}, ${names.length === 0 ? 'no keys' : `the keys ${names.join(', ')}`}`;
}
