/**
 * Runs the plans of `explore` on simulated members, where they are cheap and repeat exactly. Each
 * step gets a moment in virtual time, and the simulator's own oracle and invariants judge the run.
 * Steps that need the gRPC server, such as raw calls and alarms, are left out.
 */
import type { Scope } from '../../chaos/plans/draw/drawPlan';
import { featureNames, features } from '../../chaos/plans/draw/features';
import { offeredFlags } from '../../chaos/plans/format/flags';
import {
  isFault,
  isRequest,
  requestOf,
  type ClusterStep,
  type MemberChoice,
  type Plan,
  type Request,
} from '../../chaos/plans/format/plan';
import { preconditionsOf } from '../../chaos/plans/execute/sending/preconditions';
import { isReadOnly, mapFields } from '../../src/history';
import { noPermission } from '../../src/reference/kv/access/accessState';
import { calmOptions, type FaultTarget, type SimFault, type SimPlan } from '../../src/simulator';
import type { PlannedUserRequest } from '../../src/simulator/plan/userRequests';

const needServer = [
  'calls',
  'limits',
  'data',
  'flags',
  'tls',
  'quota',
  'alarms',
  'cancellation',
  'load',
  'contention',
  'fileCalls',
  'messages',
  'damage',
  'tampering',
  'unsafeChanges',
  'inspection',
  'slowWatches',
  'manyLeases',
  'metadata',
  'gateway',
];
const simulated = featureNames.filter((name) => !needServer.includes(name));

export const simulatorScope: Scope = {
  features: new Map([
    [1, simulated.filter((name) => features[name].cost !== 'peers')],
    [3, simulated],
    [5, simulated],
  ]),
  flags: offeredFlags({ helpTexts: [], listed: [], fixed: [] }),
  isKubernetes: false,
  isLive: false,
};

/** A request is usually applied after the first time, and an election is over after the second. */
const REQUEST_MS = 15;
const ELECTION_MS = 600;
const SPARE_MEMBERS = 3;

export function simulationOf({ cluster: { members }, steps }: Plan, seed: string): SimPlan {
  const userRequests: PlannedUserRequest[] = [];
  const faults: SimFault[] = [];
  const created = new Set<string>();
  /** The faults that are active. Each needs its duration, which only a later step tells. */
  let active: ((endMs: number) => readonly SimFault[])[] = [];
  let [atMs, revision] = [ELECTION_MS, 1];
  const send = (request: Request, user: string, member: number | 'leader'): void => {
    const planned = simulatedRequest(request, revision);
    if (planned !== undefined) userRequests.push({ atMs, member, user, request: planned });
    if (request.f === 'put' || (request.f === 'txn' && !isReadOnly(request))) revision += 1;
  };
  for (const step of [...steps, { f: 'recover' } as const]) {
    atMs += ('afterMs' in step ? step.afterMs : undefined) ?? REQUEST_MS;
    if (isRequest(step)) {
      for (const [name, requests] of preconditionsOf(step)) {
        for (const request of created.has(name) ? [] : requests) {
          send(request, 'root', 'leader');
          atMs += REQUEST_MS;
        }
        created.add(name);
      }
      for (let count = 0; count < (step.times ?? 1); count++)
        send(
          requestOf(step),
          step.user ?? 'root',
          typeof step.member === 'number' ? step.member + 1 : 1,
        );
      continue;
    }
    const startMs = atMs;
    if (isFault(step)) active.push((endMs) => faultsOf(step, members, startMs, endMs - startMs));
    else faults.push(...faultsOf(step, members, startMs, 0));
    if (step.f === 'recover') {
      faults.push(...active.flatMap((faultsUntil) => faultsUntil(startMs)));
      active = [];
    }
    atMs += step.f === 'wait' ? step.ms : ELECTION_MS;
  }
  const hasShortLog = steps.some((step) => 'bySnapshot' in step);
  const log = hasShortLog && { snapshotEntries: 2, catchUpEntries: 1, snapshotRetryMs: 100 };
  const member = { ...calmOptions.member, electionTicks: 5, requestTimeoutMs: 3_000, ...log };
  return {
    seed,
    members,
    options: { ...calmOptions, safetyMs: atMs, member },
    faults: faults.sort((a, b) => a.atMs - b.atMs),
    operations: [],
    userRequests,
    ...(faults.some(({ kind }) => kind === 'membership') && { spares: SPARE_MEMBERS }),
  };
}

/** `newest` is an estimate of the newest revision, since no response is waited for. */
function simulatedRequest(
  request: Request,
  newest: number,
): PlannedUserRequest['request'] | undefined {
  const revision = (at: number): number => (at > 0 ? at : Math.max(1, newest + 1 + at));
  switch (request.f) {
    case 'access': {
      const { change, user = '', role = '', permission = noPermission } = request.value;
      return { f: 'access', value: { change, user, role, permission, secret: 'secret' } };
    }
    case 'watch': {
      const { end = '', revision: start = 0, prevKv = false } = request.value;
      return {
        f: 'watch',
        key: request.key,
        value: { end, revision: start && revision(start), prevKv },
      };
    }
    case 'defragment':
      return { f: 'defragment' };
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
    case 'compact':
    case 'leaseGrant':
    case 'leaseRevoke':
    case 'leaseKeepAlive':
    case 'leaseTimeToLive':
    case 'leaseLeases':
      return mapFields(request, { revision });
    default:
      return undefined;
  }
}

function targetOf(member: MemberChoice = 0): FaultTarget {
  if (typeof member === 'number') return member + 1;
  return member === 'leader' ? member : 'follower';
}

function faultsOf(
  step: ClusterStep,
  members: number,
  atMs: number,
  forMs: number,
): readonly SimFault[] {
  const member = 'member' in step ? step.member : undefined;
  const targets =
    member === 'all' ? Array.from({ length: members }, (_, i) => i + 1) : [targetOf(member)];
  return targets.flatMap((target): SimFault | [] => {
    const membership = { kind: 'membership', atMs, target, asked: 'leader', forMs } as const;
    switch (step.f) {
      case 'kill':
      case 'stop':
        return { kind: 'kill', atMs, target, downMs: forMs };
      case 'power':
        return { kind: 'crash', atMs, target, downMs: forMs };
      case 'pause':
        return { kind: 'pause', atMs, target, forMs };
      case 'partition':
        return { kind: 'partition', atMs, shape: 'split', group: [target], forMs };
      case 'lead':
        return { kind: 'transfer', atMs, target, forMs };
      case 'addVoter':
        return { ...membership, change: 'add' };
      case 'remove':
      case 'addLearner':
      case 'promote':
        return { ...membership, change: step.f };
      default:
        return [];
    }
  });
}
