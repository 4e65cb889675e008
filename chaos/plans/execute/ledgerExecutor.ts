/**
 * Runs the plans that have a ledger. They are short, so a cluster runs many of them, and is
 * replaced only after a finding or when it has too much data.
 *
 * Invariant: a run has a verdict only if its cluster was checked after the last step.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { findingKinds, type Finding } from '../../../models';
import { isInternalError } from '../../../src/base/helpers/internalError';
import { counted } from '../../../src/base/helpers/words';
import type { DiskModel } from '../../../src/base/disk/crashState';
import { scriptOf } from '../../stage/script/script';
import { Stage, Unsupported, type MakeCluster, type ProvenFinding } from '../../stage';
import { isNotCapable } from '../../cluster/targets/target';
import type { TargetOptions } from '../../cluster/targets/makeTarget';
import type { Plan, Step } from '../format/plan';
import { keepLogs, noCounts, type CaseResult } from './caseResult';
import type { Failure } from './failure';
import { Pool } from './clusters/pool';
import { runMessages } from '../ledger/messages/runMessages';
import type { StepOutcome } from '../ledger/outcome';
import { attemptIn, stateOf, stepsOfAttempt } from '../ledger/points';
import { runAttempt, traceActivity } from '../ledger/runActivity';
import { runDamage } from '../ledger/runDamage';
import { sweepChecks, sweepOf, sweepOfStep, sweepOptions } from '../ledger/sweeps';
import { Testbed } from '../ledger/testbed';

interface ReusedCluster extends AsyncDisposable {
  readonly stage: Stage;
  testbed?: Testbed;
  /** The steps of the plans that it has passed. */
  past?: readonly Step[];
  /** Whether its logs are kept. */
  hasFailed?: boolean;
}

export interface LedgerOptions {
  readonly makeCluster: MakeCluster;
  readonly isKubernetes: boolean;
  /** The seed of what the clients do. Default: the empty one. */
  readonly seed?: string;
  /** Where the members keep their data and logs. */
  readonly directory: string;
  readonly signal: AbortSignal;
}

export interface ClusterUse {
  /** Whether the plan may share a cluster with others, if its steps allow it. Default false. */
  readonly mayReuse?: boolean;
  /** Whether a run has a verdict although its fault was not injected. Default: `mayReuse`. */
  readonly mayMissFault?: boolean;
  /** Where to keep the logs of the members if the case fails. Default: they are removed. */
  readonly logDirectory?: string;
}

/** A failure may need all steps that its cluster has run, so each replay may take that long. */
const PAST_STEPS_MAX = 40;

export class LedgerExecutor implements AsyncDisposable {
  private readonly pool = new Pool<ReusedCluster>();
  private clusterCount = 1;

  constructor(private readonly options: LedgerOptions) {}

  /** Takes over a cluster that was started with these options. */
  adopt(stage: Stage, options: TargetOptions): Promise<void> {
    return this.pool.give(options, { stage, [Symbol.asyncDispose]: () => stage.close() });
  }

  async run(plan: Plan, use: ClusterUse): Promise<CaseResult> {
    const { mayReuse, mayMissFault = mayReuse, logDirectory } = use;
    const { signal, isKubernetes } = this.options;
    const key = sweepOptions(sweepOf(plan), plan.cluster);
    const used = mayReuse ? this.pool.take(key) : undefined;
    const basics = {
      phase: 'checks',
      lines: [],
      used: new Set<never>(),
      isReused: used !== undefined,
    } as const;
    let reused = used;
    let isFit = false;
    try {
      reused ??= await this.start(key);
      const testbed = (reused.testbed ??= await Testbed.open(reused.stage, isKubernetes));
      const result = await runOn(testbed, plan);
      // A stop ends waits early, so a verdict that comes after it proves nothing.
      signal.throwIfAborted();
      reused.hasFailed = result.failure !== undefined;
      if (reused.hasFailed && logDirectory) await keepLogs(reused.stage.cluster, logDirectory);
      const stepsOnCluster = reused.past && [...reused.past, ...result.steps!];
      // Only a step of another kind separates the faults of messages in two plans.
      const end = sweepOf(plan) === 'messages' ? [{ f: 'recover' } as const] : [];
      reused.past = [...(stepsOnCluster ?? result.steps!), ...end];
      const isWornOut = testbed.isWornOut || reused.past.length > PAST_STEPS_MAX;
      isFit = mayReuse === true && !reused.hasFailed && !isWornOut;
      // A sweep counts the faults that it injected, but a replay needs its own to prove anything.
      const isIdle = !mayMissFault && !reused.hasFailed && result.ledger?.fault === undefined;
      const hasMissed = isIdle && plan.steps.some((step) => 'fault' in step);
      return {
        ...basics,
        ...result,
        stepsOnCluster,
        ...(hasMissed && { doubt: 'the fault was not injected' }),
      };
    } catch (error) {
      if (signal.aborted || isInternalError(error)) throw error;
      const doubt = (error as Error).message.split('\n', 1)[0]!;
      const unsupported = error instanceof Unsupported || isNotCapable(error) ? doubt : undefined;
      return { ...basics, doubt, unsupported, stepCount: 0, counts: noCounts };
    } finally {
      if (reused) await (isFit ? this.pool.give(key, reused) : reused[Symbol.asyncDispose]());
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.pool[Symbol.asyncDispose]();
  }

  private async start(options: TargetOptions): Promise<ReusedCluster> {
    const { makeCluster, signal, seed = '' } = this.options;
    const name = `cluster-${++this.clusterCount}`;
    const directory = join(this.options.directory, name);
    const stage = await Stage.open(await makeCluster(directory, options), { name, seed, signal });
    const remove = async (): Promise<void> => {
      await stage.close();
      if (!reused.hasFailed) await rm(directory, { recursive: true, force: true });
    };
    const reused: ReusedCluster = { stage, [Symbol.asyncDispose]: remove };
    return reused;
  }
}

/** Runs the first of these steps, and those that belong to it. Returns them as they were run. */
async function runNext(
  testbed: Testbed,
  steps: readonly Step[],
  model: DiskModel,
): Promise<readonly [StepOutcome, readonly Step[]]> {
  const step = steps[0]!;
  const attempt = attemptIn(steps);
  if (attempt !== undefined) {
    const outcome = await runAttempt(testbed, attempt, model);
    const { first, second = attempt.second } = outcome.injected ?? attempt;
    return [outcome, stepsOfAttempt({ ...attempt, first, second })];
  }
  if (step.f === 'activity') return [await traceActivity(testbed, step.name), [step]];
  if (step.f === 'damage') return [await runDamage(testbed, step), [step]];
  if (step.f === 'recover') return [{ defect: await testbed.check() }, [step]];
  const end = steps.findIndex((one) => sweepOfStep(one) !== 'messages');
  const atMessages = end < 0 ? steps : steps.slice(0, end);
  return [await runMessages(testbed, atMessages), atMessages];
}

async function runOn(
  testbed: Testbed,
  plan: Plan,
): Promise<Omit<CaseResult, 'phase' | 'lines' | 'used'>> {
  const { stage, ledger } = testbed;
  const { disk, hasChurn: wantsChurn, hasPast } = plan.cluster.ledger!;
  const model = disk === 'posix' ? 'posix' : 'journal';
  ledger.beginRound();
  stage.restartTrace();
  // A defect may need the state that an earlier plan has left.
  if (ledger.rounds.length > 2)
    stage.note(`the cluster has passed ${counted(ledger.rounds.length - 2, 'other plan')}`);
  const countBefore = ledger.acknowledgedCount;
  const hasChurn = wantsChurn && !testbed.isForKubernetes ? await testbed.enableChurn() : undefined;
  const steps: Step[] = [];
  let outcome: StepOutcome = { defect: undefined };
  while (steps.length < plan.steps.length && outcome.defect === undefined) {
    // Each attempt begins as a plan does, so that a list of plans can be run as one.
    if (steps.length === 0 || plan.steps[steps.length]!.f !== 'recover') {
      if (steps.length > 0) ledger.beginRound();
      if (hasPast && hasChurn) await testbed.extendPast();
      outcome = { ...outcome, lostPower: false };
    }
    const [next, ran] = await runNext(testbed, plan.steps.slice(steps.length), model);
    // A defect may show only in a step after its fault.
    outcome = { ...outcome, ...next };
    steps.push(...ran);
  }
  const isExcused =
    model !== 'posix' &&
    steps.some((step) => 'fault' in step && stateOf(step.fault)?.model === 'posix');
  if (isExcused) {
    // Damage may show only after a later fault, which must not be blamed for it.
    testbed.retire();
    stage.excuseExits();
  }
  const { defect, unsynced } = outcome;
  const answered = ledger.acknowledgedCount - countBefore;
  const warning = isExcused ? defect?.finding : undefined;
  return {
    ...(defect &&
      !isExcused && {
        failure: failureOf(defect, outcome, { ...plan, steps }, stage),
        script: scriptOf(stage.cluster.transcript, {}),
      }),
    steps,
    stepCount: steps.length,
    unsynced,
    counts: { ...noCounts, answered, compared: answered },
    ledger: { ...outcome, ...observationsOf(stage), warning, hasChurn },
  };
}

function observationsOf({ cluster, names, options }: Stage) {
  const gates = names.flatMap((name) => cluster.gateOf?.(name) ?? []);
  return {
    clusterName: options.name,
    blindReason: gates.map((gate) => gate.blindReason ?? gate.log?.blindReason).find(Boolean),
    mappedFiles: gates.flatMap((gate) => gate.log?.mappedFiles ?? []),
  };
}

/** Adds to a finding what caused it, and the trace of its run. */
function failureOf(
  { finding, lines }: ProvenFinding,
  { fault, lostPower }: StepOutcome,
  plan: Plan,
  stage: Stage,
): Failure {
  const own = `${sweepOf(plan)}:${finding.signature}${lostPower ? ':power' : ''}`;
  const activity = plan.steps.findLast((step) => step.f === 'activity');
  const clusterSize = stage.names.length;
  const located: Finding = {
    ...finding,
    ...(fault !== undefined && { fault: { name: fault, isActive: false } }),
    signature: finding.crash ? finding.signature : own,
    traits: [
      ...(finding.traits ?? []),
      ...(activity && fault ? [activity.name] : []),
      lostPower ? 'power' : 'no-power-failure',
    ],
    trigger: 'fault',
    counts: { ...finding.counts, clusterSize },
  };
  const cluster = `${stage.options.name}, with ${counted(clusterSize, 'member')}:`;
  return {
    kind: { kind: finding.kind, category: finding.category, failureTitle: finding.title },
    symptom: `ledger:${located.signature}`,
    expected: 'every acknowledged write, once, at every member',
    actual: finding.observed,
    isTimeout: finding.kind === findingKinds.hang.kind,
    ...(finding.crash && { crash: finding.crash }),
    proven: {
      finding: located,
      lines: [cluster, ...stage.trace(undefined, 'notes'), ...lines],
      check: sweepChecks[sweepOf(plan)],
    },
  };
}
