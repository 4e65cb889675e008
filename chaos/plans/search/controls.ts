/**
 * Measures the effect and the trigger of a defect with control runs. Each changes one thing in the
 * plan: its faults, its cluster, a restart or its sender. A usual plan needs about five runs.
 *
 * Invariant: a control that cannot run, has no verdict or is stopped gives no result.
 */
import type { Finding, Trigger } from '../../../models/check';
import {
  senders,
  weakestSender,
  type BySender,
  type Controls,
  type Outage,
  type Sender,
} from '../../../models/controls';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { candidateIssues } from '../../../reports/defects/upstream';
import { ownNames } from '../../../reports/verdict/known/knownFailures';
import { op } from '../../../src/history';
import { beside } from '../../time/quiet';
import { unlessAborted } from '../../time/wait';
import type { Scope } from '../draw/drawPlan';
import { fittedOrReason } from '../draw/fit';
import {
  hasFault,
  isRequest,
  needsTraffic,
  requestOf,
  restart,
  type Plan,
  type Step,
} from '../format/plan';
import type { Shown } from '../format/planFile';
import { access } from '../draw/requests';
import { without } from '../format/shapes';
import type { CaseResult } from '../execute/caseResult';
import type { Executor } from '../execute/executor';
import type { CaseOptions } from '../execute/caseOptions';
import { runCase } from '../execute/runCase';
import type { Execution } from '../execute/execution';
import { isAnswer } from '../execute/checking/reply';
import type { Counterexample } from '../triage/defects';
import { replayOnce, type Replayed } from '../triage/replay';
import { observeOutage } from './outage';
import { describePlanned } from '../format/describe';

export interface ControlOptions {
  readonly executor: Executor;
  readonly scope: Scope;
  readonly signal: AbortSignal;
  /** Gets every other failure of these runs. */
  readonly onOther?: (found: Counterexample) => void;
}

/** A plan that has failed, and how. */
export interface Subject {
  readonly plan: Plan;
  readonly shows: Shown;
  /** Whether the failure is a wait in vain, which makes every run slow. Default false. */
  readonly isTimeout?: boolean | undefined;
}

const CONTROL_USER = 'control';
const CLUSTER_SIZE = 3;
/** These steps are no requests, but need no permission either. */
const clientSteps: readonly Step['f'][] = [
  'wait',
  'until',
  'check',
  'progress',
  'unwatch',
  'close',
];
/** Below root, each has the permissions of the next one, so the first pass ends the trials. */
const ladder: readonly Sender[] = ['writer', 'reader', 'user', 'anonymous'];

export async function runControls(subject: Subject, options: ControlOptions): Promise<Controls> {
  // A live cluster must keep its members and users, and a plan that never recurred shows nothing.
  if (options.scope.isLive || subject.shows.failures === 0) return {};
  // The ledger has neither users nor steps without a fault.
  if (subject.plan.cluster.ledger !== undefined) return {};
  return new ControlRuns(subject, options).run();
}

/** Whether known.yaml has one of the finding's names. Nobody reads the details of such a one. */
export function isAccepted(
  finding: Finding,
  checkId: string,
  accepted: readonly string[] = [],
): boolean {
  const issues = candidateIssues(checkId, finding).map(({ id }) => id);
  return [...ownNames(finding), ...issues].some((name) => accepted.includes(name));
}

/** Adds the results of controls to a finding, and corrects the trigger that its steps suggested. */
export function withControls(finding: Finding, controls: Controls = {}): Finding {
  if (Object.values(controls).every((result) => result === undefined)) return finding;
  const { trigger: suggested, ...rest } = finding;
  const isRefuted = suggested === 'fault' && controls.withoutFaults === true;
  const trigger = measuredTrigger(controls) ?? (isRefuted ? undefined : suggested);
  return { ...rest, controls, ...(trigger && { trigger }) };
}

function measuredTrigger({ withoutFaults, allRequests }: Controls): Trigger | undefined {
  if (withoutFaults === false) return 'fault';
  const sender = weakestSender(allRequests);
  return sender && (sender === 'root' ? 'administrator' : 'client');
}

class ControlRuns {
  private plan: Plan;
  private shows: Shown;

  constructor(
    private readonly subject: Subject,
    private readonly options: ControlOptions,
  ) {
    this.plan = subject.plan;
    this.shows = subject.shows;
  }

  async run(): Promise<Controls> {
    const { shows, isTimeout } = this.subject;
    // An exit may be noticed only in the final checks, whose requests as root would blur a control.
    if (shows.crash && shows.phase !== 'steps') {
      this.shows = { ...shows, phase: 'steps' };
      if (!(await this.recurs(this.plan))) this.shows = shows;
    }
    const steps = this.plan.steps.flatMap(withoutFault);
    const hasFaults = this.plan.steps.some(hasFault);
    const withoutFaults = hasFaults ? await this.recurs({ ...this.plan, steps }) : undefined;
    if (isTimeout) return { withoutFaults };
    if (withoutFaults) this.plan = { ...this.plan, steps };
    const effect = shows.crash ? await this.effectOfCrash() : await this.effectOfFailure();
    if (this.plan.steps.some(hasFault)) return { withoutFaults, ...effect };
    const crashRequest = shows.crash && (await this.crashRequest());
    return { withoutFaults, ...effect, crashRequest, ...(await this.senders()) };
  }

  private async replay(plan: Plan, runner = runToRest): Promise<Replayed | undefined> {
    const { executor, scope, signal, onOther } = this.options;
    const fitted = fittedOrReason(plan, scope);
    if (typeof fitted === 'string' || signal.aborted) return undefined;
    const run = (): Promise<Replayed> =>
      replayOnce(executor, fitted, this.shows, { runner, ...(onOther && { onOther }) });
    return unlessAborted(beside(run), signal);
  }

  /** Returns nothing without a verdict. A pass says nothing if the plan sometimes passes. */
  private async recurs(plan: Plan, runner = runToRest): Promise<boolean | undefined> {
    const { runs, failures } = this.shows;
    const result = await this.replay(plan, runner);
    if (result?.found !== undefined) return true;
    return result === undefined || result.doubt !== undefined || failures < runs
      ? undefined
      : false;
  }

  /** The plan on a larger cluster, if its own has a single member. */
  private get enlarged(): Plan | undefined {
    const { cluster } = this.plan;
    if (cluster.members >= CLUSTER_SIZE) return undefined;
    return { ...this.plan, cluster: { ...cluster, members: CLUSTER_SIZE } };
  }

  private async effectOfCrash(): Promise<Controls> {
    const { enlarged } = this;
    let outage: Outage | undefined;
    const runner: typeof runCase = async (plan, execution, options) => {
      const result = await runToRest(plan, execution, options);
      if (result.failure?.crash) outage = await observeOutage(execution, this.options.signal);
      return result;
    };
    const onThreeMembers = enlarged && (await this.recurs(enlarged, runner));
    const hasRecurred = onThreeMembers === true || (await this.recurs(this.plan, runner));
    return { onThreeMembers, outage: hasRecurred ? outage : undefined };
  }

  private async effectOfFailure(): Promise<Controls> {
    const { enlarged, plan } = this;
    const { steps } = plan;
    const onThreeMembers = enlarged && (await this.recurs(enlarged));
    // A restart needs earlier steps whose effect may outlast it. It would end a stream or a race.
    const at = this.shows.phase === 'steps' ? steps.length - 1 : steps.length;
    const isInterruptible = (step: Step): boolean =>
      !hasFault(step) &&
      !needsTraffic(step) &&
      step.f !== 'watch' &&
      step.afterMs === undefined &&
      !('clients' in step);
    if (at < 1 || !steps.every(isInterruptible)) return { onThreeMembers };
    const restarted = { ...plan, steps: steps.toSpliced(at, 0, ...restart) };
    return { onThreeMembers, afterRestart: await this.recurs(restarted) };
  }

  private async crashRequest(): Promise<string | undefined> {
    const { steps } = this.plan;
    const last = steps.at(-1);
    if (last === undefined || !isRequest(last) || last.afterMs !== undefined) return undefined;
    const { isMinimal, phase = 'steps' } = this.shows;
    if (phase !== 'steps') return undefined;
    const isNeeded =
      isMinimal || (await this.recurs({ ...this.plan, steps: steps.slice(0, -1) })) === false;
    return isNeeded ? describePlanned(requestOf(last)) : undefined;
  }

  private async senders(): Promise<Controls> {
    const { cluster, steps } = this.plan;
    const last = steps.at(-1);
    const lastSwitch = steps.findLast(switchesAuthentication);
    const isOn = lastSwitch?.f === 'access' && lastSwitch.value.change === 'enable';
    // No permission of a plan covers the initial keys, and without authentication anyone is root.
    if (last === undefined || cluster.keys !== undefined || (lastSwitch && !isOn)) return {};
    const isByClients = steps.every((step) => isRequest(step) || clientSteps.includes(step.f));
    const allRequests = !isOn && isByClients ? await this.descend(ladder, 0) : undefined;
    if (!isRequest(last) || steps.length === 1 || (this.shows.phase ?? 'steps') !== 'steps')
      return { allRequests };
    // The earlier steps may only prepare a state that a cluster in use has anyway.
    const ownUser = isOn && last.user !== ROOT_ROLE ? last.user : undefined;
    if (ownUser === '') return { lastRequest: { anonymous: true } };
    const known = ownUser === undefined ? weakestSender(allRequests) : 'planned';
    const weaker = ladder.filter((one) => senders.indexOf(one) > senders.indexOf(known ?? 'root'));
    const results = await this.descend(weaker, steps.length - 1);
    return { allRequests, lastRequest: { ...(known && { [known]: true }), ...results } };
  }

  /** Tries senders in turn for the steps from this index on, as long as the failure recurs. */
  private async descend(candidates: readonly Sender[], from: number): Promise<BySender> {
    const results: Partial<Record<Sender, boolean>> = {};
    const recursAs = async (sender: Sender): Promise<boolean | undefined> => {
      const result = await this.recurs(sentBy(sender, this.plan, from));
      if (result !== undefined) results[sender] = result;
      return result;
    };
    for (const sender of candidates) if ((await recursAs(sender)) !== true) break;
    // Authentication itself may hide the failure, so root must show that permissions did.
    if (from === 0 && results.writer === false) await recursAs('root');
    return results;
  }
}

/** Runs a case, which passes only if all members still respond: an exit may be noticed late. */
async function runToRest(
  plan: Plan,
  execution: Execution,
  options: CaseOptions,
): Promise<CaseResult> {
  const result = await runCase(plan, execution, options);
  if (result.failure !== undefined || result.doubt !== undefined) return result;
  const read = op.range(execution.sender.client.healthKey);
  const replies = await Promise.all(
    execution.names.map((_, member) => execution.send(member, read)),
  );
  return replies.every(isAnswer) ? result : { ...result, doubt: 'a member did not respond' };
}

function withoutFault(step: Step): readonly Step[] {
  if (!isRequest(step)) return hasFault(step) || step.f === 'recover' ? [] : [step];
  return [without(step, 'fault')];
}

function switchesAuthentication(step: Step): boolean {
  if (step.f === 'call') return step.rpc === 'authEnable' || step.rpc === 'authDisable';
  return step.f === 'access' && (step.value.change === 'enable' || step.value.change === 'disable');
}

/** Turns authentication on, and has one sender make the requests from this index on. */
function sentBy(sender: Sender, plan: Plan, from: number): Plan {
  const { steps } = plan;
  const user = sender === 'anonymous' ? '' : sender === 'root' ? ROOT_ROLE : CONTROL_USER;
  const setup: Step[] = [];
  if (sender === 'writer' || sender === 'reader') {
    const kind = sender === 'writer' ? 'readwrite' : 'read';
    const permission = { access: kind, key: '\0', rangeEnd: '\0' } as const;
    setup.push(access({ change: 'grantPermission', role: user, permission }));
  }
  if (!steps.some(switchesAuthentication)) setup.push(access({ change: 'enable' }));
  const sent = steps.map((step, i) => (i >= from && isRequest(step) ? { ...step, user } : step));
  return { ...plan, steps: [...setup, ...sent] };
}
