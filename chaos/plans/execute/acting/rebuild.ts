/** Disaster recovery as operators do it, with `--force-new-cluster` or from a backup. */
import { writeFile } from 'node:fs/promises';

import { findingKinds } from '../../../../models';
import { hasResponse, Undecided } from '../../../stage';
import { panicOf } from '../../../cluster/targets/logs/exitReason';
import { endOfLog } from '../../../cluster/targets/processes/memberProcess';
import type { RebuildStep } from '../../format/plan';
import { CaseFailure } from '../failure';
import type { Members } from '../members';
import { restoreMembers, toolFor } from './restoreTool';
import { REQUEST_MS, type Execution } from '../execution';

/** Time in which etcd commits applied entries to its database. */
const COMMIT_MS = 300;

/** Ends a case without a failure: the store has rightly refused to start. */
export class Declined extends Error {}

export async function rebuild(
  execution: Execution,
  members: Members,
  step: RebuildStep,
): Promise<void> {
  const { cluster, names, lines } = execution;
  const tool = toolFor(cluster, step);
  const source = await members.present(step.members[0]);
  const others = await Promise.all(step.members.slice(1).map((one) => members.chosen(one)));
  const kept = names.filter((_, member) => member === source || others.includes(member));
  const wasLearner = members.roles[source] === 'learner';
  await flush(execution, members.serving[0]!, source);
  const file = step.f === 'restore' ? await save(execution, source) : undefined;
  await members.inject({ f: 'kill' }, members.withRole('voter', 'learner'));
  execution.sender.forgetTokens();
  execution.audit?.forgetIds();
  members.faults.clear();
  members.recovered.clear();
  for (const [i, name] of names.entries())
    members.roles[i] = kept.includes(name) ? 'voter' : 'removed';
  if (file === undefined) {
    lines.push(`start ${names[source]} with --force-new-cluster`);
    await cluster.forceNewCluster!(names[source]!);
    if (wasLearner) await awaitLearner(execution, source);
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
async function flush(execution: Execution, voter: number, source: number): Promise<void> {
  const { client } = execution.sender;
  const appliedAt = async (member: number): Promise<number> => {
    const status = await execution.ask(member, (options) => client.status(options));
    return status.type === 'served' ? Number(status.value.raftAppliedIndex) : NaN;
  };
  const before = await appliedAt(voter);
  await execution.ask(voter, (options) => client.deleteRange({ key: '!none' }, options));
  await execution.waitFor(async () =>
    (await appliedAt(source)) > before ? undefined : `${execution.names[source]} stays behind`,
  );
  await execution.sleep(COMMIT_MS);
}

/** Saves a snapshot beside the member's data, where it is removed with the cluster. */
async function save(execution: Execution, member: number): Promise<string> {
  const chunks: Buffer[] = [];
  const reply = await execution.ask(member, (options) =>
    execution.sender.client.snapshot({ ...options, timeoutMs: execution.patienceMs }, (chunk) =>
      chunks.push(chunk),
    ),
  );
  if (reply.type !== 'served') throw new Undecided(`no backup: ${reply.error}`);
  const file = `${execution.cluster.dataDirectory!(execution.names[member]!)}.snapshot`;
  await writeFile(file, Buffer.concat(chunks));
  return file;
}

/** A learner in another site may be all that is left. The store may reject that, but not panic. */
async function awaitLearner(execution: Execution, endpoint: number): Promise<void> {
  const { cluster, names, sender } = execution;
  const name = names[endpoint]!;
  const hasExited = (): boolean => cluster.members()[endpoint]!.state === 'down';
  cluster.allowExit(name);
  await execution.problemAfterWait(async () => {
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
