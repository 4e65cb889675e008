/** A change that no response claims needs a cause: a write without a response, or a lease's end. */
import { findingKinds } from '../../../../../models';
import { kinds } from '../../../format/kinds';
import { isOpaque } from '../../../format/plan';
import type { Failure } from '../../failure';
import { mayWrite } from '../expected';
import type { Change } from './changeLog';
import { describeEvents, describeRecorded, type Violation } from './evidence';
import type { Facts } from './facts';
import { leasedPutsOf } from './leaseTimes';
import { isIndeterminate, isKeyRequest, type Recorded } from './recording';

/** Returns the first change that has no cause, if there is one. */
export function uncausedChanges(facts: Facts): readonly Violation[] {
  const { recording, log, writes, timeline } = facts;
  if (recording.hasOtherWriters) return [];
  const indeterminate = recording.exchanges.filter(isIndeterminate);
  const opaque = indeterminate.filter((one) => isOpaque(one.request) || one.hasUnknownEffect);
  /** The writes that are the only possible cause of a change, and so cannot cause another one. */
  const spent = new Set<Recorded>();
  for (const change of [...log.changes.values()].sort((a, b) => a.revision - b.revision)) {
    if (writes.has(change.revision) || !timeline.at(change.revision - 1).isCertain) continue;
    if (opaque.some(({ startMs }) => startMs < change.seenMs)) continue;
    const leaseEndMs = earliestLeaseEndMs(change, facts);
    if (leaseEndMs !== undefined && leaseEndMs <= change.seenMs) continue;
    const causes = indeterminate.filter((one) => !spent.has(one) && mayCause(one, change, facts));
    if (causes.length === 0) return [violationOf(change, leaseEndMs, facts)];
    if (causes.length === 1) spent.add(causes[0]!);
  }
  return [];
}

/** If a change looks like the end of a lease, returns when that lease could have ended. */
function earliestLeaseEndMs({ revision, events }: Change, facts: Facts): number | undefined {
  const { timeline, leaseTimes, recording, options } = facts;
  if (events.some(({ type }) => type === 'put')) return undefined;
  const deleted = events.map(({ kv }) => kv.key).sort();
  // A store for Kubernetes need not report leases, and may delete their keys one by one.
  if (options.isKubernetes) {
    const puts = recording.exchanges.flatMap(leasedPutsOf);
    const ends = puts
      .filter(({ key }) => deleted.includes(key))
      .map(({ lease }) => leaseTimes.earliestEndMs(lease));
    return ends.length === 0 ? undefined : Math.min(...ends);
  }
  const { keys } = timeline.at(revision - 1);
  const lease = keys.find(({ key }) => key === deleted[0])?.lease;
  const attached = keys.filter((kv) => kv.lease === lease).map(({ key }) => key);
  const isWhole = lease !== undefined && String(attached) === String(deleted);
  return isWhole ? leaseTimes.earliestEndMs(lease) : undefined;
}

/** Whether a request would have made exactly this change, had it taken effect just before it. */
function mayCause({ request, startMs }: Recorded, change: Change, facts: Facts): boolean {
  const { timeline, realTime, options } = facts;
  const { revision, events, seenMs } = change;
  if (!isKeyRequest(request) || !mayWrite(request)) return false;
  if (startMs > seenMs || realTime.floorAt(startMs) >= revision) return false;
  const actual = describeEvents(events, options);
  // The documentation leaves some comparisons open, and there is no response to decide them.
  return [true, false].some((succeeded) => {
    const replayed = timeline.replay(request, revision - 1, { succeeded });
    return describeEvents(replayed.events, options) === actual;
  });
}

function violationOf(change: Change, leaseEndMs: number | undefined, facts: Facts): Violation {
  const { revision, events, member, seenMs } = change;
  const actual = describeEvents(events, facts.options);
  const delivery = `for revision ${revision}, a watch at ${member} delivers ${actual}`;
  const failed = (named: Pick<Failure, 'kind' | 'symptom' | 'expected'>, line: string) => {
    return { failure: { ...named, actual, leavesWrongState: true }, lines: [line, delivery] };
  };
  if (leaseEndMs !== undefined) {
    const named = { kind: findingKinds.earlyExpiry, symptom: 'early-expiry' } as const;
    const line = `the lease of these keys has ${Math.round(leaseEndMs - seenMs)} ms left`;
    return failed({ ...named, expected: 'the keys stay for the TTL of their lease' }, line);
  }
  const expected = 'no change';
  // Any write might have made a deletion, but the values of puts tell the requests apart.
  const isTelling = events.some(({ type }) => type === 'put');
  const source = facts.recording.exchanges.find((one) => isTelling && mayCause(one, change, facts));
  if (source === undefined) {
    const named = { kind: kinds.uncausedChange, symptom: 'uncaused-change', expected } as const;
    return failed(named, 'no request and no lease explains this change');
  }
  const hadNoEffect = source.reply.type !== 'served' && !isIndeterminate(source);
  const named = hadNoEffect
    ? ({ kind: findingKinds.phantom, symptom: 'phantom-write' } as const)
    : ({ kind: findingKinds.doubled, symptom: 'doubled-write' } as const);
  return failed({ ...named, expected }, describeRecorded(source));
}
