/**
 * Runs one plan on a cluster. After the steps, it heals all faults and checks the whole store: the
 * model's state at every member, the watches, the agreement of the members, the history rules, and
 * that every feature still works.
 */
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { sum } from '../../../src/base/helpers/lists';
import { shortened } from '../../../src/base/helpers/words';
import { op, type RequestOf } from '../../../src/history';
import { brokenFields } from '../../cluster/targets/flaws';
import { observedCrash, scriptOf } from '../../stage/script/script';
import { readOwnKeys } from '../draw/sequences';
import {
  isOpaque,
  isRequest,
  membershipChanges,
  needsTraffic,
  type Addressed,
  type ClusterStep,
  type Plan,
  type Step,
} from '../format/plan';
import { objectList } from '../draw/requests';
import { isSelfExplaining, symptomsOfField, type Symptom } from '../format/symptoms';
import { adoptState } from './probing/adoption';
import { Background } from './sending/background';
import { CaseHistory } from './caseHistory';
import type { CaseOptions } from './caseOptions';
import type { CaseResult, Phase } from './caseResult';
import { BulkLeases } from './probing/bulkLeases';
import { ContentsReader } from './probing/contents';
import { mayWrite } from './checking/expected';
import { CaseFailure, isAboutPermissions, type Failure } from './failure';
import { FaultSteps } from './acting/faultSteps';
import { finalReads } from './probing/finalReads';
import { disturbsCluster, firstGroupOf } from './groups';
import { Members } from './members';
import { Membership } from './acting/membership';
import { assertNoWriteMissing, kindOfMissedWrites } from './probing/missedWrites';
import { isKeyRequest } from './checking/replay/recording';
import { Model } from './checking/model';
import { describeReply } from './checking/responses';
import { Probes } from './probing/probes';
import { Declined } from './acting/rebuild';
import { Requester } from './sending/requester';
import { probeRevocation, revokeLeases } from './probing/revocation';
import { EXIT_DELAY_MS, type Execution } from './execution';
import { SETTLE_MS } from './checking/watchAudit';
import { checkWatches } from './probing/dueEvents';
import { Concurrency } from './concurrency';
import { ClusterSteps } from './acting/clusterSteps';
import { Watches } from './sending/watches';
import { featuresOfCluster, featuresOfStep } from '../format/features';
import { describeCluster, describePlanned } from '../format/describe';

type CaseEnd = Pick<CaseResult, 'failure' | 'script' | 'doubt'>;

type Deviation = Pick<CaseResult, 'stepCount' | 'phase'> & {
  readonly failure: Failure;
  readonly lineCount: number;
};

export async function runCase(
  plan: Plan,
  execution: Execution,
  options: CaseOptions,
): Promise<CaseResult> {
  using watches = new Watches(execution);
  return await new Case(plan, execution, watches, options).run();
}

const EXCHANGE_LENGTH_MAX = 300;

const endsModel = (step: Step): boolean => isRequest(step) && (isOpaque(step) || 'clients' in step);
const isKeyStep = (step: Step): boolean => isRequest(step) && isKeyRequest(step);

function whyLost({ firstUnexplained: first }: Model): string {
  if (first === undefined) return 'the model cannot follow the requests of other clients';
  const exchange = `${describePlanned(first.request)} -> ${describeReply(first.reply)}`;
  const text = shortened(exchange, EXCHANGE_LENGTH_MAX);
  return `the model could not follow the store from this response on: ${text}`;
}

class Case {
  private readonly model: Model;
  private readonly members: Members;
  private readonly membership: Membership;
  private readonly requester: Requester;
  private readonly contents: ContentsReader;
  private readonly background: Background;
  private readonly faultSteps: FaultSteps;
  private readonly clusterSteps: ClusterSteps;
  private readonly bulkLeases: BulkLeases;
  private readonly concurrency: Concurrency;
  /** The first deviation with each symptom, and how far the case had come by then. */
  private readonly deviations = new Map<string, Deviation>();
  /** Whether a step has given watch streams a reason to end. */
  private isDisturbed = false;
  private readonly history: CaseHistory;
  private readonly allKeys: RequestOf<'range'>;
  /** The symptoms of the fields that the conformance table has shown to be wrong. */
  private readonly leftOut: readonly Symptom[];
  private canAdopt = true;
  private stepCount = 0;
  private phase: Phase = 'steps';
  private lastChangeMs = 0;

  constructor(
    private readonly plan: Plan,
    private readonly execution: Execution,
    private readonly watches: Watches,
    private readonly options: CaseOptions,
  ) {
    const { isKubernetes, hasGaps, ignores = [] } = options;
    this.allKeys = isKubernetes
      ? objectList
      : execution.sender.prefix === ''
        ? rangeOfAllKeys
        : readOwnKeys;
    const ofFlaws = brokenFields(execution.cluster.flaws).flatMap(symptomsOfField);
    this.leftOut = ofFlaws.filter((symptom) => symptom !== options.soughtSymptom);
    const ignored = [...ignores, ...(plan.ignores ?? []), ...this.leftOut];
    const skipsRevisions = hasGaps || ignored.includes('wrong-revision');
    // Kubernetes needs no error for a compacted revision, as long as the response is right.
    const limits = { ...options.limits, mayKeepPast: isKubernetes };
    this.model = new Model({ ...options, limits, ignores: ignored, hasGaps: skipsRevisions });
    this.history = new CaseHistory(execution);
    this.members = new Members(execution, this.history.noteRestart);
    this.membership = new Membership(execution, this.members);
    const { members, model, allKeys, isKnown } = this;
    const concurrency = (this.concurrency = new Concurrency(execution, members, model));
    members.expectProgress = (moment) => concurrency.progress.expect(moment);
    const { record } = concurrency;
    this.requester = new Requester(execution, members, model, watches, allKeys, this, record);
    this.contents = new ContentsReader(execution, this.allKeys, isKubernetes);
    this.background = new Background(execution);
    this.bulkLeases = new BulkLeases(execution);
    const { membership, requester, contents } = this;
    const parts = { members, membership, model, requester, contents, concurrency };
    const faultSteps = (this.faultSteps = new FaultSteps(execution, plan, parts));
    const others = { faultSteps, bulkLeases: this.bulkLeases, watches, isKnown };
    this.clusterSteps = new ClusterSteps(execution, { ...parts, ...others });
    // A known panic of every start, or a known data race, must not end every case.
    execution.goesOnAfter = (failure, isDamaged) =>
      (!isDamaged || this.stepCount === 0) && this.isKnown(failure);
  }

  async run(): Promise<CaseResult> {
    const { execution, plan } = this;
    let ending: CaseEnd = {};
    await using concurrency = this.concurrency;
    execution.lines.push(describeCluster(plan.cluster));
    for (const name of featuresOfCluster(plan.cluster)) execution.used.add(name);
    try {
      await using contention = this.requester.contention;
      await this.begin();
      while (this.stepCount < plan.steps.length) await this.runGroup();
      await execution.observer?.beforeStep(this.stepCount, execution);
      await this.faultSteps.recover({ f: 'recover' });
      await contention.finish();
      await this.checkAll();
      this.assertNoDeviation();
    } catch (error) {
      ending = await this.endingOf(error as Error);
    }
    const { stepCount, phase, model, requester, watches } = this;
    const counts = {
      ...requester.counts,
      answered: requester.counts.answered + concurrency.answeredCount,
      compared: model.comparedCount + concurrency.comparedCount,
      keys: model.isOn && phase !== 'steps' ? model.states[0]!.kv.current.length : 0,
      keptKeys: this.contents.keptKeyCount,
      events: sum(watches.all.map(({ events }) => events.length)),
      notifications: sum(watches.all.map((watch) => watch.notifications.length)),
      ...watches.counts,
    };
    const mayLoseTrack = plan.steps.some((step) => endsModel(step) || needsTraffic(step));
    const isLost = (!model.isOn || model.adoptedAt > 0) && !mayLoseTrack;
    const { unsupported, shortfall = isLost ? whyLost(model) : undefined } = requester;
    const { lines, used } = execution;
    const { resolved, unsynced, lost } = this.faultSteps;
    const steps = plan.steps.map((step) => resolved.get(step) ?? step);
    const progress = { stepCount, steps, unsynced, lost, phase };
    return { ...ending, ...progress, lines, used, counts, unsupported, shortfall };
  }

  readonly isKnown = (failure: Failure): boolean =>
    (isSelfExplaining(failure.symptom) && this.plan.ignores?.includes(failure.symptom) === true) ||
    this.leftOut.includes(failure.symptom) ||
    this.options.isKnown(failure, this.execution.used);

  private noteDeviations(): void {
    const { sender, audit, lines } = this.execution;
    const place = { stepCount: this.stepCount, phase: this.phase, lineCount: lines.length };
    for (const failure of audit ? [...sender.deviations, ...audit.failures.values()] : [])
      if (!this.deviations.has(failure.symptom))
        this.deviations.set(failure.symptom, { failure, ...place });
  }

  /** A deviation leaves the state right, so it is reported only if the case found nothing worse. */
  private assertNoDeviation(): void {
    this.noteDeviations();
    const first = [...this.deviations.values()].find(({ failure }) => !this.isKnown(failure));
    if (first === undefined) return;
    ({ stepCount: this.stepCount, phase: this.phase } = first);
    this.execution.lines.length = first.lineCount;
    throw new CaseFailure(first.failure);
  }

  private async begin(): Promise<void> {
    const { execution } = this;
    const { client } = execution.sender;
    await this.members.begin(this.options.keepsOrder);
    await this.background.fill(this.plan.cluster.keys ?? 0, this.options.limits.txnOps);
    const reply = await execution.send(0, op.range(client.healthKey), execution.patienceMs);
    if (reply.type !== 'served') throw new Error(`the first read failed: ${reply.error}`);
    execution.sender.startAt(reply.revision);
    this.model.retention.note(performance.now(), 1);
    for (const member of this.options.isLive ? [] : this.members.serving)
      this.requester.steadyMembers.add(member);
    this.history.begin();
  }

  /** Runs the next step, and those that overlap it. */
  private async runGroup(): Promise<void> {
    const { requester, execution } = this;
    await execution.observer?.beforeStep(this.stepCount, execution);
    const group = firstGroupOf(this.plan.steps.slice(this.stepCount));
    this.stepCount += group.length;
    const features = group.flatMap(featuresOfStep);
    for (const name of features)
      if (name !== 'concurrency' || group.length > 1) execution.used.add(name);
    if (group.every((step) => isRequest(step) && !endsModel(step))) await this.resumeModel();
    await this.concurrency.prepare(group);
    if (this.needsWatches(group)) await this.concurrency.watchPlan();
    const requests: Addressed[] = [];
    for (const step of group) if (isRequest(step)) requests.push(await requester.prepare(step));
    const other = group.find((step): step is ClusterStep => !isRequest(step));
    const disturbs = group.some(disturbsCluster);
    this.isDisturbed ||= disturbs;
    if (disturbs) requester.steadyMembers.clear();
    if (group.length > 1) {
      await requester.sendTogether(requests, async () => {
        if (other !== undefined)
          await execution.sleep(other.afterMs ?? 0).then(() => this.act(other, false));
      });
    } else if (other === undefined) await this.request(requests[0]!);
    else await this.act(other, true);
    if (group.some((step) => !isRequest(step) || mayWrite(step)))
      this.lastChangeMs = performance.now();
    if (disturbs || this.members.faults.size > 0) requester.steadyMembers.clear();
    execution.assertAlive();
    this.noteDeviations();
    if (this.options.needsEveryStep && requester.unsupported)
      throw new Error(requester.unsupported);
  }

  /** A situation or a record must send nothing but its own steps. */
  private needsWatches(group: readonly Step[]): boolean {
    if (this.options.needsEveryStep || this.execution.observer) return false;
    return (
      group.some((step) => 'clients' in step && isRequest(step)) ||
      (!this.model.isOn && group.some(isKeyStep))
    );
  }

  /** A situation says itself what it expects, and Kubernetes cannot read all state. */
  private async resumeModel(): Promise<void> {
    const { execution, members, model, requester, contents } = this;
    const { isLive, isKubernetes, needsEveryStep } = this.options;
    if (model.isOn || isLive || isKubernetes || needsEveryStep || execution.observer) return;
    if (!this.canAdopt || requester.hasWrongState) return;
    if (members.faults.size > 0 || requester.contention.isActive) return;
    await this.asCheck(async () => {
      await members.settle();
      this.canAdopt = await adoptState(execution, members.serving, contents, model);
    });
  }

  /** A shorter plan shows such a failure in its final checks, so shrinking must run those. */
  private async asCheck(check: () => Promise<void>): Promise<void> {
    this.phase = 'checks';
    await check();
    this.noteDeviations();
    this.phase = 'steps';
  }

  private request(addressed: Addressed): Promise<void> {
    const { step, member } = addressed;
    const send = () => this.concurrency.underLoad(step, () => this.requester.run(addressed));
    return this.faultSteps.during(step, [member], send);
  }

  private async act(step: ClusterStep, isAlone: boolean): Promise<void> {
    if (step.f === 'check') {
      await this.execution.sleep(SETTLE_MS);
      await this.checkWatches(true);
    } else if (step.f === 'compare') {
      await this.faultSteps.recover({ f: 'recover' });
      await this.requester.contention.finish();
      await this.asCheck(() => this.checkState());
    } else {
      const next = this.plan.steps[this.stepCount] ?? { f: 'recover' };
      await this.clusterSteps.run(step, next, isAlone);
    }
  }

  private async checkAll(): Promise<void> {
    const { members, membership, execution, options, concurrency } = this;
    if (options.lastPhase === 'steps' && !options.isLive) return execution.sleep(EXIT_DELAY_MS);
    this.phase = 'checks';
    if (this.plan.steps.some(({ f }) => (membershipChanges as readonly string[]).includes(f))) {
      await membership.expectRoles();
      for (const learner of members.withRole('learner')) await membership.promote(learner);
    }
    await concurrency.complete();
    await this.checkState();
    if (options.isLive) return revokeLeases(execution, 0, this.requester.created);
    await this.background.assertKept(members.serving[0]!);
    this.history.check(this.isKnown);
    concurrency.check(this.isKnown);
    if (options.lastPhase === 'checks')
      return execution.sleep(Math.max(0, this.lastChangeMs + EXIT_DELAY_MS - performance.now()));
    this.phase = 'probes';
    if (members.serving.length > 1 && execution.uses('leases') && !options.isKubernetes)
      await probeRevocation(execution, members.serving, this.requester.created, this.contents);
    await new Probes(execution, members, this.watches, concurrency, options.limits).run();
    await this.bulkLeases.assertExpired(members.serving);
    execution.assertAlive();
  }

  private async checkState(): Promise<void> {
    const { members, execution, options } = this;
    for (const read of finalReads(execution, members, this.allKeys, this.requester.created))
      if (this.model.isOn) await this.requester.sendAlone(read, true);
    await this.checkWatches(
      !this.isDisturbed && !options.isLive && !execution.uses('auth', 'calls'),
    );
    if (!options.isLive) await this.contents.assertAgreement(members.serving);
  }

  private async checkWatches(isCalm: boolean): Promise<void> {
    const { execution, watches, model } = this;
    watches.read(true);
    if (model.isOn) await checkWatches(execution, watches.all, model, isCalm, this.isKnown);
  }

  private async endingOf(error: Error): Promise<CaseEnd> {
    if (isInternalError(error)) throw error;
    if (error instanceof Declined) return {};
    const own = error instanceof CaseFailure ? error : undefined;
    const ending = (await this.causeOf(own, own?.failure.crash ? 0 : EXIT_DELAY_MS)) ?? own;
    if (ending === undefined) return { doubt: error.message };
    const doubt = this.execution.sender.leases.doubtAbout(ending.failure);
    return doubt === undefined ? this.failedBy(ending) : { doubt };
  }

  /** A failure must get the same name whether or not the case would go on after it. */
  readonly assertNoWorseCause = async (known: CaseFailure): Promise<void> => {
    const cause = await this.causeOf(known, 0);
    if (cause === undefined) return;
    const failure = { ...cause.failure, explains: known.failure };
    throw new CaseFailure(failure, cause.sinceMs, cause.correct, cause.untilMs);
  };

  /** Looks for the cause of a failure: a crash explains any other, and a divergence most. */
  private async causeOf(
    error: CaseFailure | undefined,
    delayMs: number,
  ): Promise<CaseFailure | undefined> {
    const { execution, members, model } = this;
    try {
      if (delayMs > 0) await execution.sleep(delayMs);
      // A wrong response proves itself, so a later timeout or doubt must not hide it.
      const isDoubtful = error === undefined || error.failure.isTimeout === true;
      if (isDoubtful && this.phase !== 'probes') this.concurrency.check(this.isKnown);
      // Members that judge permissions differently also diverge, but that is the effect.
      if (!error?.failure.step || error.failure.step.f === 'silence') return undefined;
      if (isAboutPermissions(error.failure) || !model.isOn) return undefined;
      if (!this.options.isLive) {
        await this.contents.assertAgreement(members.serving);
        await assertNoWriteMissing(execution, members, model, this.allKeys);
      }
      // Unlike a mismatch with an adopted state, a violation of these rules proves itself.
      if (model.adoptedAt > 0) this.history.check(this.isKnown);
      if (model.adoptedAt > 0) this.concurrency.check(this.isKnown);
      const { failure, sinceMs, correct, untilMs } = error;
      const kind = await kindOfMissedWrites(execution, model, failure);
      return kind && new CaseFailure({ ...failure, kind }, sinceMs, correct, untilMs);
    } catch (cause) {
      if (!(cause instanceof CaseFailure)) return undefined;
      // A shorter plan may show this cause only in the checks.
      if (this.phase === 'steps' && cause.failure.crash === undefined) this.phase = 'checks';
      return cause;
    }
  }

  private failedBy(ending: Omit<CaseFailure, keyof Error>): CaseEnd {
    const { failure, sinceMs, untilMs, correct } = ending;
    const { transcript } = this.execution.cluster;
    const observed = failure.crash
      ? observedCrash(failure.crash)
      : { sinceMs, logText: failure.logText, correct };
    return { failure, script: scriptOf(transcript, { ...observed, untilMs }) };
  }
}
