/** Derives from a recording what all parts of the replay need. */
import type { ModelOptions } from '../responses';
import { ChangeLog } from './changeLog';
import { LeaseTimes, leasedPutsOf } from './leaseTimes';
import { RealTime } from './realTime';
import {
  hasWritten,
  isIndeterminate,
  isServedKeyRequest,
  type Recorded,
  type Recording,
  type Served,
} from './recording';
import { Timeline } from './timeline';

export interface Facts {
  readonly recording: Recording;
  readonly options: ModelOptions;
  readonly log: ChangeLog;
  readonly timeline: Timeline;
  readonly realTime: RealTime;
  readonly leaseTimes: LeaseTimes;
  /** For each revision, the write that was acknowledged with it first. */
  readonly writes: ReadonlyMap<number, Served>;
}

export function factsOf(recording: Recording, options: ModelOptions): Facts {
  const { exchanges, allKeys, watches, hasOtherWriters } = recording;
  const { isKubernetes } = options;
  const served = exchanges.filter(isServedKeyRequest).filter((one) => !one.hasUnknownEffect);
  const acknowledged = served.filter((one) => hasWritten(one, isKubernetes));
  // Kubernetes relies on few headers of reads, so a store for it need not get the others right.
  const realTime = new RealTime(isKubernetes ? acknowledged : served, acknowledged);
  const leaseTimes = new LeaseTimes(exchanges);
  const endMs = exchanges.reduce((latest, one) => Math.max(latest, one.endMs), 0);
  const isDoubtful = (exchange: Recorded): boolean =>
    isIndeterminate(exchange) ||
    leasedPutsOf(exchange).some(({ lease }) => leaseTimes.earliestEndMs(lease) <= endMs);
  const firstDoubtMs = exchanges
    .filter(isDoubtful)
    .reduce((first, { startMs }) => Math.min(first, startMs), Infinity);
  const doubtfulFloor = firstDoubtMs === Infinity ? Infinity : realTime.floorAt(firstDoubtMs);
  const log = new ChangeLog(watches);
  const writes = byRevision(acknowledged);
  const fullReads = byRevision(served.filter(({ request }) => request === allKeys));
  const firstDoubtful = hasOtherWriters ? 2 : doubtfulFloor + 1;
  const timeline = new Timeline({ log, writes, fullReads, firstDoubtful });
  return { recording, options, log, timeline, realTime, leaseTimes, writes };
}

function byRevision(exchanges: readonly Served[]): ReadonlyMap<number, Served> {
  const latestFirst = exchanges.toSorted((a, b) => b.endMs - a.endMs);
  return new Map(latestFirst.map((exchange) => [exchange.reply.revision, exchange]));
}
