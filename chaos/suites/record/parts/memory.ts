/** Records which round trips of the leak check leak in one member, and how much each allocates. */
import { allRpcs } from '../../../../src/api/schema';
import { sendHttp, urlAt } from '../../../../src/etcd/client/http';
import type { Member } from '../../../cluster/targets/target';
import { Stage, Undecided, Unsupported } from '../../../stage';
import { findLeaks, generalScope, type LeakScope } from '../../leaks/builtIn';
import { meterOf } from '../../leaks/meters';
import { clusterOptions } from '../../leaks/tests';
import type { Part, PartContext, Recording } from '../facts';
import { flagChoicesOf } from './flags';
import type { Seen } from '../../sampleCalls/seen';

/** The usual count shows a leak of one object in each repetition. Some services are used less. */
const counts = { usual: 300, rare: 100 };
const rareServices = ['Auth', 'Cluster', 'Maintenance', 'Election'];
const TIMEOUT_MS = 30_000;

/** Returns all that a member has ever allocated, if it publishes Go's statistics. */
async function allocatedBy({ clientUrl }: Member, stage: Stage): Promise<Seen | undefined> {
  const { tls } = stage.cluster.access;
  const { text } = await sendHttp(urlAt('/debug/vars', clientUrl, tls), {
    tls,
    timeoutMs: TIMEOUT_MS,
  }).catch(() => ({ text: '' }));
  const [objects, bytes] = [/"Mallocs":(\d+)/, /"TotalAlloc":(\d+)/].map(
    (one) => one.exec(text)?.[1],
  );
  return objects && bytes ? { objects, bytes } : undefined;
}

async function recordMemory(recording: Recording, context: PartContext): Promise<void> {
  const { makeCluster, directory, signal, only, proven } = context;
  const target = await makeCluster(directory, { ...clusterOptions, memberCount: 1 });
  // The check takes minutes on a store whose log it cannot shorten, and `verify` runs it there.
  if (!(await flagChoicesOf(context)))
    throw new Unsupported("memory is recorded only for a store that takes etcd's flags");
  await using stage = await Stage.open(target, { name: memoryPart.name, seed: '', signal });
  const { cluster } = stage;
  const meter = await meterOf('member', () => cluster.members()[0]!, cluster.access.tls);
  if ((await meter()).amounts.bytes === undefined)
    throw new Unsupported('the store has no heap profile');
  const adapt: LeakScope['adapt'] = (trip, [member]) => {
    const { id: subject, what: form, proofCount } = trip;
    const repeat = async (count: number): Promise<void> => {
      const before = await allocatedBy(member!, stage);
      await trip.repeat(count);
      const after = before && (await allocatedBy(member!, stage));
      const each = Object.entries(after ?? {}).map(([field, total]) => {
        const amount = (Number(total) - Number(before![field])) / count;
        return [field, String(Number(amount.toPrecision(2)))] as const;
      });
      recording.add({ kind: 'allocation', subject, form, seen: Object.fromEntries(each) });
    };
    const isNeeded = only?.some((fact) => fact.subject === subject) ?? true;
    const isRare = rareServices.includes(allRpcs.get(subject)?.parent.name ?? '');
    const isProven = proven.includes(`leak:${subject}`);
    const own = { ...trip, count: counts[isRare ? 'rare' : 'usual'], repeat, isProven };
    return isNeeded && !proofCount ? [own] : [];
  };
  const scope = { ...generalScope, breadth: 'calls', adapt } as const;
  try {
    const { findings, doubt } = await findLeaks(stage, scope, { hasShortLog: true });
    // Two builds may name their functions differently, so a record knows a leak by its requests.
    for (const { finding, lines, tripIds } of findings)
      for (const subject of tripIds)
        recording.incidents.push({
          finding: { ...finding, signature: `leak:${subject}` },
          lines,
          subject,
        });
    if (doubt !== undefined) throw new Undecided(doubt);
  } finally {
    recording.addCrashOf(cluster, 'repeat the round trips of the leak check');
  }
}

export const memoryPart: Part = { name: 'memory', isLong: true, record: recordMemory };
