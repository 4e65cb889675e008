/** Describes a failing plan for the person who must fix it. */
import { describeFault } from '../plan/faults';
import {
  describeRequests,
  hasFinalStep,
  type PlannedWatch,
  type PlannedWatcher,
  type SimPlan,
} from '../plan/plan';
import { describeKeys } from '../plan/requests';

/** Lists the steps of a plan that failed at `failedAtMs`, in the order in which they ran. */
export function stepsOf(plan: SimPlan, failedAtMs: number): readonly string[] {
  const { faults, watchers = [], options } = plan;
  const timed = [
    ...faults.map((fault) => ({ atMs: fault.atMs, text: `fault  ${describeFault(fault)}` })),
    ...describeRequests(plan).map(({ atMs, text }) => ({ atMs, text: `client ${text}` })),
    ...watchers.map((one, id) => ({ atMs: one.atMs, text: `watch  ${describeWatcher(one, id)}` })),
  ];
  const texts = timed.sort((a, b) => a.atMs - b.atMs).map(({ text }) => text);
  const ending = failedAtMs > options.safetyMs ? endingOf(plan) : [];
  return [...texts, ...ending.map((text) => `then   ${text}`)];
}

/** Returns the numbered steps of a plan that failed at `failedAtMs`. */
export function timelineOf(plan: SimPlan, failedAtMs: number): readonly string[] {
  return stepsOf(plan, failedAtMs).map((text, i) => `  ${String(i + 1).padStart(2)} ${text}`);
}

/** Describes the liveness phase, whose own steps may be the only ones that a failure needs. */
function endingOf(plan: SimPlan): readonly string[] {
  const { outsiders = [], core, estranged, rival } = plan;
  const healsMajority = outsiders.length > 0 || core === 'divergent';
  const first = healsMajority ? ['a majority is healed, and must serve alone'] : [];
  if (!hasFinalStep(plan, 'healing')) return first;
  const steps = [
    'all faults are healed, and clients read and write on every member',
    estranged === true && 'a follower is cut off from the leader',
    hasFinalStep(plan, 'transfer') && 'the newest voter becomes the leader',
    hasFinalStep(plan, 'expiry') && 'the leader is asked about each lease, and short ones expire',
    rival === true && 'a former leader campaigns',
    hasFinalStep(plan, 'removal') && 'the leader is removed from the cluster',
  ];
  return [...first, ...steps.filter((step) => step !== false)];
}

function describeWatcher(watcher: PlannedWatcher, id: number): string {
  const { atMs, member, others = [], takeMs, reconnectMs } = watcher;
  const watches = [watcher, ...others].map(describeWatch).join(' and ');
  const parts = [
    `${atMs} ms: watcher ${id} watches ${watches} at n${member}`,
    takeMs > 0 && `reads a response every ${takeMs} ms`,
    reconnectMs > 0 && `moves to another member every ${reconnectMs} ms`,
  ];
  return parts.filter((part) => part !== false).join(', ');
}

const starts = { now: 'now', first: 'the first revision', future: 'a future revision' } as const;

function describeWatch(watch: PlannedWatch): string {
  const { key, from, filter, cancelMs } = watch;
  const keys = key === undefined ? 'all keys' : describeKeys({ ...watch, key });
  const options = [
    ...(filter === undefined ? [] : [filter]),
    ...(['prevKv', 'fragment', 'progressNotify'] as const).filter((name) => watch[name] === true),
    ...(cancelMs === undefined ? [] : [`canceled after ${cancelMs} ms`]),
  ];
  return `${keys} from ${starts[from]}${options.length > 0 ? ` (${options.join(', ')})` : ''}`;
}
