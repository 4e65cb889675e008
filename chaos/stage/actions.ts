/** Records what a test script does to members and watch streams, for the test's trace. */
import type { PrecedingFault } from '../../models/check';
import type { WatchStream } from '../../src/etcd/client';
import type {
  Companions,
  MemberDisk,
  MemberVersions,
  RunningCluster,
} from '../cluster/targets/target';
import type { TraceStep } from './trace';

type Log = (text: string, action: NonNullable<TraceStep['action']>) => void;

/** For each recorded method, a function that describes a call. */
type Labels<T> = {
  readonly [K in keyof T]?: T[K] extends (...args: infer A) => unknown
    ? (...args: A) => string
    : never;
};

/** Returns a proxy of `inner` plus `extras` that logs calls of the methods in `labels`. */
function logCalls<T extends object>(inner: T, labels: Labels<T>, log: Log, extras: object = {}): T {
  return new Proxy(inner, {
    get: (_, name) => {
      if (Object.hasOwn(extras, name)) return Reflect.get(extras, name) as unknown;
      const value: unknown = Reflect.get(inner, name);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        const describe = Reflect.get(labels, name) as (...callArgs: unknown[]) => string;
        if (Object.hasOwn(labels, name)) {
          const subject = typeof args[0] === 'string' ? args[0] : '';
          log(describe(...args), { method: String(name), subject });
        }
        return Reflect.apply(value, inner, args);
      };
    },
  });
}

const processLabels = {
  kill: (name: string) => `kill ${name}`,
  stop: (name: string) => `stop ${name}`,
  start: (name: string) => `start ${name}`,
  pause: (name: string) => `pause ${name}`,
  resume: (name: string) => `resume ${name}`,
  breakConnections: (name: string) => `break the connections of ${name}`,
  mendAll: () => 'heal all links',
};

const memberLabels: Labels<Required<RunningCluster>> = {
  ...processLabels,
  cut: (from, to) => `cut the link from ${from} to ${to}`,
  shape: (from, to, shape) => `shape the link from ${from} to ${to}: ${JSON.stringify(shape)}`,
  limit: (name, limits) => `limit ${name} to ${JSON.stringify(limits)}`,
  setClock: (name, offsetMs) => `offset the clock of ${name} by ${offsetMs} ms`,
  wipe: (name) => `delete the data of ${name}`,
  startAnew: (name) => `start ${name} as a new member`,
  forceNewCluster: (name) => `start ${name} with --force-new-cluster`,
};

const companionLabels: Labels<Companions> = { ...processLabels, cut: (name) => `cut ${name} off` };

const versionLabels: Labels<MemberVersions> = {
  choose: (name, version) => `switch ${name} to version ${version}`,
};

function diskLabels(name: string): Labels<MemberDisk> {
  return {
    fill: () => `fill the disk of ${name}`,
    release: () => `free the disk of ${name}`,
    freeze: () => `freeze the disk of ${name}`,
    thaw: () => `thaw the disk of ${name}`,
    fail: () => `fail the disk of ${name}`,
    cutPower: () => `cut the power of ${name}`,
    replug: () => `replug the disk of ${name}`,
  };
}

/** For each method: the name of the fault that it injects, and the methods that heal the fault. */
const faultsByMethod: Readonly<Record<string, readonly [name: string, ...healers: string[]]>> = {
  kill: ['kill', 'start', 'startAnew', 'forceNewCluster'],
  stop: ['stop', 'start', 'startAnew'],
  pause: ['pause', 'resume'],
  cut: ['partition', 'mendAll'],
  shape: ['degraded link', 'mendAll'],
  breakConnections: ['connection reset'],
  fill: ['full disk', 'release'],
  freeze: ['frozen disk', 'thaw'],
  fail: ['disk failure', 'replug'],
  cutPower: ['power loss', 'replug'],
};

/** A fault that the script injected through the methods of the cluster. */
export interface ScriptedFault extends PrecedingFault {
  readonly start: number;
  readonly healedAt: number | undefined;
  readonly isOnDisk: boolean;
}

export function scriptedFaults(steps: readonly TraceStep[]): readonly ScriptedFault[] {
  const actions = steps.flatMap(({ action, time }) => (action ? { ...action, time } : []));
  return actions.flatMap(({ method, subject, time }, i) => {
    const [name, ...healers] = faultsByMethod[method] ?? [];
    if (name === undefined) return [];
    const isLinkFault = healers.includes('mendAll');
    const healing = actions
      .slice(i + 1)
      .find((next) => healers.includes(next.method) && (isLinkFault || next.subject === subject));
    return {
      name: isLinkFault ? name : `${name} (${subject})`,
      isActive: healers.length > 0 && healing === undefined,
      start: time,
      healedAt: healing?.time,
      isOnDisk: method in diskLabels(subject),
    };
  });
}

/** Returns the last injected fault still active at `time`, or else the last one injected. */
export function precedingFault(
  steps: readonly TraceStep[],
  time: number,
): PrecedingFault | undefined {
  const faults = scriptedFaults(steps.filter((step) => step.time <= time));
  const fault = faults.findLast(({ isActive }) => isActive) ?? faults.at(-1);
  return fault && { name: fault.name, isActive: fault.isActive };
}

export function loggedCluster(
  cluster: RunningCluster,
  log: Log,
  onExitAllowed: (name: string) => void,
): RunningCluster {
  const { companions, versions } = cluster;
  return logCalls(cluster, memberLabels as Labels<RunningCluster>, log, {
    allowExit: (name: string, isAllowed = true) => {
      if (isAllowed) onExitAllowed(name);
      cluster.allowExit(name, isAllowed);
    },
    disk: (subject: string) =>
      logCalls(cluster.disk(subject), diskLabels(subject), (text, { method }) =>
        log(text, { method, subject }),
      ),
    companions: companions && logCalls(companions, companionLabels, log),
    versions: versions && logCalls(versions, versionLabels, log),
  });
}

/** Trace labels of watch stream calls. `create` needs none, since the history records it. */
const streamLabels: Labels<WatchStream> = {
  cancel: (watchId) => `cancel watch ${watchId}`,
  requestProgress: () => 'request progress',
  pause: () => 'stop reading the watch stream',
  resume: () => 'resume reading the watch stream',
  close: () => 'close the watch stream',
};

export function loggedStream(stream: WatchStream, log: (text: string) => void): WatchStream {
  log('open a watch stream');
  return logCalls(stream, streamLabels, log);
}
