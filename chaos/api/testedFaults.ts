/** Lists the faults of a test with the moments at which each could have lost data. */
import type { Stage } from '../stage';
import type { Moment } from '../../models';

export interface TestedFault {
  readonly name: string;
  readonly start: number;
  /** When it took effect, and when healing began. */
  readonly moments: readonly Moment[];
  /** Set if it left all members down: when they began to start again. */
  readonly coldStart: Moment | undefined;
  readonly hitsAll: boolean;
}

export function faultsOf(stage: Stage): readonly TestedFault[] {
  const records = stage.recorder.history().faults;
  const recorded = records.flatMap(({ fault: name, phase, targets, time }, i) => {
    if (phase !== 'injected') return [];
    const start = records.findLast((other, at) => at < i && other.fault === name)!.time;
    const heal = records.find(
      (other, at) => at > i && other.fault === name && other.phase === 'heal',
    );
    const hitsAll = stage.names.every((member) => targets.includes(member));
    return { name, start, injected: time, times: heal ? [time, heal.time] : [time], hitsAll };
  });
  // The trace has the time of a call, but not that of its effect.
  const scripted = stage.scriptedFaults.map(({ name, start, healedAt }) => {
    return { name, start, injected: start, times: [healedAt ?? start], hitsAll: false };
  });
  const faults = [...recorded, ...scripted].sort((a, b) => a.start - b.start);
  const { coldStarts } = stage;
  return faults.map(({ injected, times, ...fault }, i) => {
    const end = faults[i + 1]?.start ?? Infinity;
    const coldStart = coldStarts.findLast((time) => time > fault.start && time < end);
    // No request outlives all members.
    const droppedBefore = coldStart === undefined ? -Infinity : Math.min(injected, coldStart);
    return {
      ...fault,
      moments: times.map((time) => ({ time, droppedBefore })),
      coldStart: coldStart === undefined ? undefined : { time: coldStart, droppedBefore },
    };
  });
}
