/**
 * Runs one plan on a cluster. After the steps, it heals all faults and checks the whole store: the
 * model's state at every member, the watches, the agreement of the members, the history rules, and
 * that every feature still works.
 */
import { findingKinds, judgeRules } from '../../../models';
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { canonicalJson } from '../../../models/oracle/canonicalJson';
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import type { Script } from '../../../reports/runReport';
import { isInternalError } from '../../../src/basics/internalError';
import { sum } from '../../../src/basics/lists';
import { HistoryRecorder, op, type RangeOutput, type RequestOf } from '../../../src/history';
import { counterexampleOf } from '../../checks/ruleCheckResult';
import { correctOutput } from '../../reproduce/correct';
import { offenceOfCrash, scriptOf } from '../../reproduce/script';
import { scriptRules } from '../../stage/recordings';
import { RequestLog } from '../../stage/requestLog';
import { readOwnKeys } from '../draw/sequences';
import type { FeatureName } from '../draw/features';
import { nameOfFlag } from '../format/flags';
import { isFault, isOpaque, isRequest, membershipChanges } from '../format/plan';
import type { Addressed, ClusterStep, FaultName, Plan, RebuildStep } from '../format/plan';
import type { Step, StepOf } from '../format/plan';
import { objectList } from '../draw/requests';
import { describeCluster, featuresOfCluster, featuresOfStep } from '../format/traits';
import { Background } from './background';
import { ContentsReader } from './contents';
import { outcomesOf } from './expected';
import { CaseFailure, isAboutPermissions, type Failure } from './failure';
import { finalReads } from './finalReads';
import { Members } from './members';
import { Membership } from './membership';
import { Model } from './model';
import { Probes } from './probes';
import { Declined, rebuild } from './rebuild';
import { Requester } from './requester';
import { describeReply, objectOf, type ModelOptions } from './responses';
import type { Scene } from './scene';
import { checkWatches } from './watchEvents';
import { Watches } from './watches';

export type Phase = 'steps' | 'checks' | 'probes';

export interface CaseOptions extends ModelOptions {
  /** Whether other clients use the store. Only the model can then check it. */
  readonly isLive: boolean;
  /** Whether a failure is a known defect. The case then goes on, if it can. */
  readonly isKnown: (failure: Failure, used: ReadonlySet<FeatureName>) => boolean;
  /** The phase of the failure that is sought. Later ones are left out. Default: none is. */
  readonly lastPhase?: Phase;
  /** Whether member 0 is the cluster's first one, and not its leader. Default false. */
  readonly keepsOrder?: boolean;
  /** Whether a request that the store does not support ends the case. Default false. */
  readonly needsEveryStep?: boolean;
}

export interface CaseResult {
  readonly failure?: Failure;
  readonly script?: Script;
  /** Why the case ended without a verdict. */
  readonly doubt?: string;
  /** The first step whose request the store does not support. */
  readonly unsupported?: string | undefined;
  /** Why the case proves less than its plan means to. A search does not mind that. */
  readonly shortfall?: string | undefined;
  /** How many steps were begun. */
  readonly stepCount: number;
  /** The phase in which the case ended. */
  readonly phase: Phase;
  readonly lines: readonly string[];
  readonly used: ReadonlySet<FeatureName>;
  readonly counts: {
    readonly answered: number;
    readonly compared: number;
    readonly denied: number;
    readonly events?: number;
    readonly notifications?: number;
  };
}

type Ending = Pick<CaseResult, 'failure' | 'script' | 'doubt'>;

/** A member may respond just before it exits. */
const EXIT_DELAY_MS = 150;
const GROUP_STEPS_MAX = 4;

export async function runCase(plan: Plan, scene: Scene, options: CaseOptions): Promise<CaseResult> {
  using watches = new Watches(scene);
  return await new Case(plan, scene, watches, options).run();
}

class Case {
  private readonly model: Model;
  private readonly members: Members;
  private readonly membership: Membership;
  private readonly requester: Requester;
  private readonly contents: ContentsReader;
  private readonly background: Background;
  private readonly recorder = new HistoryRecorder({
    clock: () => performance.now() * 1e6,
    meta: { judge: { rules: scriptRules } },
  });
  private readonly allKeys: RequestOf<'range'>;
  private stepCount = 0;
  private phase: Phase = 'steps';

  constructor(
    private readonly plan: Plan,
    private readonly scene: Scene,
    private readonly watches: Watches,
    private readonly options: CaseOptions,
  ) {
    const { isKubernetes, isLive } = options;
    this.allKeys = isKubernetes ? objectList : isLive ? readOwnKeys : rangeOfAllKeys;
    this.model = new Model(options);
    this.members = new Members(scene);
    this.membership = new Membership(scene, this.members);
    const { members, model, allKeys, isKnown } = this;
    this.requester = new Requester(scene, members, model, watches, allKeys, isKnown);
    this.contents = new ContentsReader(scene, this.allKeys, isKubernetes);
    this.background = new Background(scene);
  }

  async run(): Promise<CaseResult> {
    const { scene, plan } = this;
    let ending: Ending = {};
    scene.lines.push(describeCluster(plan.cluster));
    for (const name of featuresOfCluster(plan.cluster)) scene.used.add(name);
    try {
      await using contention = this.requester.contention;
      await this.begin();
      while (this.stepCount < plan.steps.length) await this.runGroup();
      await this.members.recover();
      await contention.finish();
      await this.checkAll();
    } catch (error) {
      ending = await this.endingOf(error as Error);
    }
    const { stepCount, phase, model, requester, watches } = this;
    const counts = {
      ...requester.counts,
      compared: model.comparedCount,
      events: sum(watches.all.map(({ events }) => events.length)),
      notifications: sum(watches.all.map(({ marks }) => marks.length)),
    };
    const isLost = !model.isOn && !plan.steps.some((step) => isOpaque(step) || 'clients' in step);
    const { unsupported, shortfall = isLost ? 'the model lost track of the store' : undefined } =
      requester;
    const { lines, used } = scene;
    return { ...ending, stepCount, phase, lines, used, counts, unsupported, shortfall };
  }

  private readonly isKnown = (failure: Failure): boolean =>
    this.options.isKnown(failure, this.scene.used);

  private async begin(): Promise<void> {
    const { scene } = this;
    const { client } = scene.sender;
    await this.members.begin(this.options.keepsOrder);
    await this.background.fill(this.plan.cluster.keys ?? 0, this.options.limits.txnOps);
    const reply = await scene.send(0, op.range(client.healthKey), scene.patienceMs);
    if (reply.type !== 'served') throw new Error(`the first read failed: ${reply.error}`);
    scene.sender.startAt(reply.revision);
    new RequestLog().observe(client, this.recorder, scene.names);
  }

  /** Runs the next step, and those that overlap it. */
  private async runGroup(): Promise<void> {
    const { requester, scene } = this;
    const group = firstGroupOf(this.plan.steps.slice(this.stepCount));
    this.stepCount += group.length;
    const features = group.flatMap(featuresOfStep);
    for (const name of features)
      if (name !== 'concurrency' || group.length > 1) scene.used.add(name);
    const requests: Addressed[] = [];
    for (const step of group) if (isRequest(step)) requests.push(await requester.prepare(step));
    const other = group.find((step): step is ClusterStep => !isRequest(step));
    if (group.length > 1) {
      await requester.sendTogether(requests, async () => {
        if (other !== undefined)
          await scene.sleep(other.afterMs ?? 0).then(() => this.act(other, false));
      });
    } else if (other === undefined) await requester.run(requests[0]!);
    else await this.act(other, true);
    scene.assertAlive();
    if (this.options.needsEveryStep && requester.unsupported)
      throw new Error(requester.unsupported);
  }

  private async act(step: ClusterStep, isAlone: boolean): Promise<void> {
    const { members, scene, watches } = this;
    if (isFault(step)) return this.inject(step, isAlone);
    switch (step.f) {
      case 'recover':
        return this.recover(step);
      case 'lead':
        return members.lead(await members.chosen(step.member));
      case 'upgrade':
        return members.upgrade(await members.present(step.member));
      case 'wait':
        scene.lines.push(`wait ${step.ms} ms`);
        return scene.sleep(step.ms);
      case 'fill':
        return this.requester.fill();
      case 'progress':
        if (watches.all.length > 0) scene.lines.push('request progress on every watch stream');
        return watches.requestProgress();
      case 'unwatch':
        return watches.unwatch(step);
      case 'close':
        scene.lines.push(`close ${step.stream ? `the stream "${step.stream}"` : 'all streams'}`);
        return watches.close(step.stream);
      case 'check':
        return this.checkWatches(true);
      case 'until':
        return this.requester.until(step.key, step.isGone === true);
      case 'section':
        return;
      case 'force':
      case 'restore':
        return this.rebuild(step);
      default:
        return this.membership.change(step);
    }
  }

  /** The new cluster must have only its own members, and all other state of the old one. */
  private async rebuild(step: RebuildStep): Promise<void> {
    const { members, contents } = this;
    await members.recover();
    const parts = { ...(await contents.read(members.serving[0]!))?.parts };
    delete parts.members;
    await rebuild(this.scene, members, step);
    if (step.bump) this.model.bump(step.bump);
    await this.membership.expectRoles();
    for (const member of members.serving) await contents.assertUnchanged({ parts }, member);
  }

  /** Injects a fault. If the next step heals it, the members must come back with the same state. */
  private async inject(step: StepOf<FaultName>, isAlone: boolean): Promise<void> {
    const { members, model, contents } = this;
    const targets =
      step.member === 'all'
        ? members.withRole('voter', 'learner')
        : [await members.present(step.member)];
    const next = this.plan.steps[this.stepCount] ?? { f: 'recover' };
    const isQuiet = isAlone && !step.isUnderLoad && !this.requester.hasLostWrite && !model.hasGaps;
    const witness = targets.find((member) => members.serving.includes(member));
    const isRestart = next.f === 'recover' && isQuiet && witness !== undefined;
    const before = isRestart ? await contents.read(witness) : undefined;
    if (step.isUnderLoad && members.serving.length > 0) {
      model.beginGaps();
      await this.background.underLoad(members.serving, () => members.inject(step.f, targets));
    } else await members.inject(step.f, targets);
    if (before === undefined) return next.f === 'recover' ? undefined : members.settle();
    this.stepCount = Math.min(this.stepCount + 1, this.plan.steps.length);
    await this.recover(next as { readonly f: 'recover' });
    await contents.assertUnchanged(before, witness!);
  }

  private async recover({ bySnapshot }: StepOf<'recover'>): Promise<void> {
    const hasShortLog = (this.plan.cluster.flags ?? [])
      .map(nameOfFlag)
      .includes('--snapshot-catchup-entries');
    if (bySnapshot) await this.members.settle();
    await this.members.recover(bySnapshot ? { hasShortLog } : undefined);
  }

  private async checkAll(): Promise<void> {
    const { members, membership, scene, options } = this;
    if (options.lastPhase === 'steps' && !options.isLive) return scene.sleep(EXIT_DELAY_MS);
    this.phase = 'checks';
    if (this.plan.steps.some(({ f }) => (membershipChanges as readonly string[]).includes(f))) {
      await membership.expectRoles();
      for (const learner of members.withRole('learner')) await membership.promote(learner);
    }
    for (const read of finalReads(scene, members, this.allKeys, this.requester.created))
      if (this.model.isOn) await this.requester.sendAlone(read, true);
    await this.checkWatches(false);
    if (options.isLive) return this.revokeLeases();
    await this.contents.assertAgreement(members.serving);
    await this.background.assertKept(members.serving[0]!);
    if (!options.isKubernetes) this.checkRules();
    if (options.lastPhase === 'checks') return scene.sleep(EXIT_DELAY_MS);
    this.phase = 'probes';
    await new Probes(scene, members, this.watches, options.limits.hasSmallQuota).run();
    scene.assertAlive();
  }

  private async checkWatches(isCalm: boolean): Promise<void> {
    const { scene, watches, model } = this;
    if (model.isOn) await checkWatches(scene, watches.all, model, isCalm, this.isKnown);
  }

  private checkRules(): void {
    const results = judgeRules(this.recorder.history(), { findsCauses: false });
    for (const { check, rule, violation } of results) {
      if (violation === undefined) continue;
      const { kind = check, message: actual, expected = check.title } = violation;
      const failure = { kind, symptom: `rule ${rule}`, actual, expected };
      if (this.isKnown(failure)) continue;
      this.scene.lines.push(...counterexampleOf(violation, '').lines);
      throw new CaseFailure(failure);
    }
  }

  private async revokeLeases(): Promise<void> {
    for (const lease of this.requester.created)
      await this.scene.sendPlanned(0, { f: 'leaseRevoke', value: { lease } });
  }

  /** Looks for the cause of an error: a crash explains any other, and a divergence most. */
  private async endingOf(error: Error): Promise<Ending> {
    const { scene, members } = this;
    if (isInternalError(error)) throw error;
    if (error instanceof Declined) return {};
    const first = error instanceof CaseFailure ? error.failure : undefined;
    // Members that judge permissions differently also diverge, but that is the effect.
    const isFromModel = first?.step !== undefined && !isAboutPermissions(first);
    try {
      if (first?.crash === undefined) await scene.sleep(EXIT_DELAY_MS);
      if (isFromModel && !this.options.isLive && this.model.isOn) {
        await this.contents.assertAgreement(members.serving);
        await this.assertNoWriteMissing();
      }
    } catch (cause) {
      if (cause instanceof CaseFailure) {
        // A shorter plan may show this cause only in the checks.
        if (this.phase === 'steps' && cause.failure.crash === undefined) this.phase = 'checks';
        return this.failedBy(cause);
      }
    }
    return error instanceof CaseFailure ? this.failedBy(error) : { doubt: error.message };
  }

  private failedBy({ failure, sinceMs, untilMs, correct }: CaseFailure): Ending {
    const { transcript } = this.scene.cluster;
    const offence = failure.crash
      ? offenceOfCrash(failure.crash)
      : { sinceMs, logText: failure.logText, correct };
    return { failure, script: scriptOf(transcript, { ...offence, untilMs }) };
  }

  /** Ends the case if a fault has taken the store back to one of its earlier states. */
  private async assertNoWriteMissing(): Promise<void> {
    const { scene, members, model, allKeys } = this;
    const [member] = members.serving;
    if (member === undefined || members.recovered.size === 0) return;
    const sinceMs = performance.now();
    const reply = await scene.sendPlanned(member, allKeys);
    if (reply.type !== 'served') return;
    const textOf = (kvs: RangeOutput['kvs']): string => canonicalJson(kvs.map(objectOf));
    const actual = textOf((reply.value as RangeOutput).kvs);
    const isBehind = model.states.every(({ kv }) => {
      const states = [...new Set(kv.states)].map(textOf);
      const hasNoNewerWrite = reply.revision < kv.revision || model.hasGaps;
      return hasNoNewerWrite && actual !== textOf(kv.current) && states.includes(actual);
    });
    if (!isBehind) return;
    const [{ limits }, { toStore }] = [model.options, scene.sender.namespace];
    const failure = {
      kind: findingKinds.missing,
      symptom: 'missing writes',
      expected: `the keys at revision ${model.states[0]!.kv.revision}`,
      actual: `${scene.names[member]} at revision ${reply.revision}: ${describeReply(reply)}`,
    };
    const { value } = outcomesOf(
      model.states[0]!,
      { request: allKeys, user: ROOT_ROLE },
      limits,
    )[0]!;
    throw new CaseFailure(failure, sinceMs, value && correctOutput(value, toStore));
  }
}

/** Returns the first step and those that overlap it. At most one of them is not a request. */
function firstGroupOf(steps: readonly Step[]): readonly Step[] {
  const group = steps.slice(0, 1);
  for (const step of steps.slice(1, GROUP_STEPS_MAX)) {
    const fits = group.every((one) => canOverlap(one) && (isRequest(one) || isRequest(step)));
    if (step.afterMs === undefined || !canOverlap(step) || !fits) break;
    group.push(step);
  }
  return group;
}

function canOverlap(step: Step): boolean {
  if (isRequest(step)) return step.times === undefined && step.clients === undefined;
  return (isFault(step) && !step.isUnderLoad) || step.f === 'lead';
}
