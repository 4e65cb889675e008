/** Disaster recovery as operators do it, with `--force-new-cluster` or from a backup. */
import { writeFile } from 'node:fs/promises';

import { findingKinds } from '../../../models';
import { hasResponse, Undecided } from '../../stage';
import { panicOf } from '../../cluster/targets/logs/exitReason';
import { endOfLog } from '../../cluster/targets/processes/memberProcess';
import type { RebuildStep } from '../format/plan';
import { CaseFailure } from './failure';
import type { Members } from './members';
import { restoreMembers, toolFor } from './restoreTool';
import { REQUEST_MS, type Scene } from './scene';

/** Time in which etcd commits applied entries to its database. */
const COMMIT_MS = 300;

/** Ends a case without a failure: the store has rightly refused to start. */
export class Declined extends Error {}

export async function rebuild(scene: Scene, members: Members, step: RebuildStep): Promise<void> {
  const { cluster, names, lines } = scene;
  const tool = toolFor(cluster, step);
  const source = await members.present(step.members[0]);
  const others = await Promise.all(step.members.slice(1).map((one) => members.chosen(one)));
  const kept = names.filter((_, member) => member === source || others.includes(member));
  const wasLearner = members.roles[source] === 'learner';
  await flush(scene, members.serving[0]!, source);
  const file = step.f === 'restore' ? await save(scene, source) : undefined;
  await members.inject({ f: 'kill' }, members.withRole('voter', 'learner'));
  scene.sender.forgetTokens();
  scene.audit?.forgetIds();
  members.faults.clear();
  members.recovered.clear();
  for (const [i, name] of names.entries())
    members.roles[i] = kept.includes(name) ? 'voter' : 'removed';
  if (file === undefined) {
    lines.push(`start ${names[source]} with --force-new-cluster`);
    await cluster.forceNewCluster!(names[source]!);
    if (wasLearner) await awaitLearner(scene, source);
  } else {
    const flags = step.bump ? [`--bump-revision=${step.bump}`, '--mark-compacted'] : [];
    lines.push([`restore a backup of ${names[source]} to`, ...kept, ...flags].join(' '));
    await restoreMembers(cluster, tool, file, kept, flags);
  }
  await members.settle();
}

/**
 * A forced cluster may drop the entries that its member did not know to be committed, so one last
 * entry, which changes nothing, carries the commit index to its disk.
 */
async function flush(scene: Scene, voter: number, source: number): Promise<void> {
  const { client } = scene.sender;
  const appliedAt = async (member: number): Promise<number> => {
    const status = await scene.ask(member, (options) => client.status(options));
    return status.type === 'served' ? Number(status.value.raftAppliedIndex) : NaN;
  };
  const before = await appliedAt(voter);
  await scene.ask(voter, (options) => client.deleteRange({ key: '!none' }, options));
  await scene.waitFor(async () =>
    (await appliedAt(source)) > before ? undefined : `${scene.names[source]} stays behind`,
  );
  await scene.sleep(COMMIT_MS);
}

/** Saves a snapshot beside the member's data, where it is removed with the cluster. */
async function save(scene: Scene, member: number): Promise<string> {
  const chunks: Buffer[] = [];
  const reply = await scene.ask(member, (options) =>
    scene.sender.client.snapshot({ ...options, timeoutMs: scene.patienceMs }, (chunk) =>
      chunks.push(chunk),
    ),
  );
  if (reply.type !== 'served') throw new Undecided(`no backup: ${reply.error}`);
  const file = `${scene.cluster.dataDirectory!(scene.names[member]!)}.snapshot`;
  await writeFile(file, Buffer.concat(chunks));
  return file;
}

/** A learner in another site may be all that is left. The store may reject that, but not panic. */
async function awaitLearner(scene: Scene, endpoint: number): Promise<void> {
  const { cluster, names, sender } = scene;
  const name = names[endpoint]!;
  const hasExited = (): boolean => cluster.members()[endpoint]!.state === 'down';
  cluster.allowExit(name);
  await scene.problemAfterWait(async () => {
    const read = await sender.client.range({ key: '!none' }, { endpoint, timeoutMs: REQUEST_MS });
    return hasResponse(read) || hasExited() ? undefined : 'starting';
  });
  if (!hasExited()) return cluster.allowExit(name, false);
  const { line, reason: actual = line! } = panicOf(endOfLog(cluster.log(name)!));
  if (line === undefined) throw new Declined();
  const expected = 'a cluster of one member, or an error message';
  const failure = {
    kind: findingKinds.crash,
    symptom: 'learner-panics',
    actual,
    expected,
  } as const;
  throw new CaseFailure({ ...failure, logText: actual });
}
