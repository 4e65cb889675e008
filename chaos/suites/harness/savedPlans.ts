/**
 * Turns each file in `plans` into a situation. The runner and the checks are those of `explore`;
 * the file only says how their failures are reported.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { findingKinds, findingOf, type Finding } from '../../../models';
import type { Outage } from '../../../models/controls';
import { comparisonLines, offendingAt } from '../../../reports';
import { INCIDENTAL } from '../../../reports/defects/upstreamIssue';
import { shortened } from '../../../src/base/helpers/words';
import { crashFinding } from '../../stage/checks/crash';
import { planAsRun, type CaseResult } from '../../plans/execute/caseResult';
import { clusterOptionsFor, transferMsOf } from '../../plans/execute/clusters/needs';
import type { SearchContext } from '../../plans/triage/earlier';
import { profiles } from '../../stage/workloads/profile';
import {
  hasTag,
  noVerdict,
  pass,
  unconfirmedVerdict,
  Unsupported,
  violation,
  withoutProof,
  type ProvenFinding,
  type Stage,
  type TestVerdict,
} from '../../stage';
import { withSnapshotProof } from '../../stage/gauges/snapshotLog';
import type { Cluster } from '../../cluster/targets/target';
import type { TargetOptions } from '../../cluster/targets/makeTarget';
import { unlessAborted } from '../../time/wait';
import { limitsOf, offeredFlags, respelled } from '../../plans/format/flags';
import {
  isFault,
  isRequest,
  type Label,
  type Plan,
  type SectionStep,
  type Step,
} from '../../plans/format/plan';
import { planText, readPlan, SAVED_FOLDER } from '../../plans/format/planFile';
import type { Failure } from '../../plans/execute/failure';
import { PATIENCE_MS, prefixFor } from '../../plans/execute/executor';
import { toolFor } from '../../plans/execute/acting/restoreTool';
import { runCase } from '../../plans/execute/runCase';
import { Execution } from '../../plans/execute/execution';
import { Sender } from '../../plans/execute/sending/sender';
import { withControls } from '../../plans/search/controls';
import { observeOutage } from '../../plans/search/outage';
import { confirm, needsRepeat, proofFor, type Confirmation } from '../../plans/triage/confirmation';
import { marksOf } from '../../plans/triage/conditions';
import { factsOfDefect } from '../../plans/triage/defects';
import type { Result } from '../../plans/triage/investigation';
import { withAftermathChecks } from './aftermath';
import { checkOf, signaturesOf, type Situation } from './situation';
import type { SituationFailure } from './situationRun';
import { featuresOfStep } from '../../plans/format/features';
import { describePlanned } from '../../plans/format/describe';

/** The field `situation` of a plan file. */
interface Header extends Omit<Situation, 'name' | 'run'> {
  /** The failures that the test is about, by symptom, kind or category. Default: all. */
  readonly symptoms?: Readonly<Record<string, Label>>;
  /** The counts that a pass needs. */
  readonly evidence?: readonly (keyof CaseResult['counts'])[];
  /** An event that a correct store need not cause. A pass without it says so. */
  readonly event?: keyof typeof optionalEvents;
  /** Whether to check the watch gauges at the end. */
  readonly checksLeaks?: boolean;
  /** Adds the test `proxy-NAME`, which runs through etcd's gRPC proxy. */
  readonly hasProxyVariant?: boolean;
  /** Allows the store to compact by itself. */
  readonly mayCompact?: boolean;
}

type Saved = Header & Situation & { readonly isProxied: boolean };

type SavedRun = CaseResult & { readonly outage: Outage | undefined };

/** The events that a correct store need not cause, by the counts that prove them. */
const optionalEvents = {
  behind: 'progress was requested while a watch was behind',
  fragmented: 'a response was split into fragments',
  leaderless: 'a stream ended because its member had no leader',
};

/** Where file calls cannot be seen, a kill waits this long for each call that it would skip. */
const CALL_MS = 15;
const PROXY_SUFFIX = ', through the gRPC proxy';
/** The extra time to start the proxy, and to wait in vain for events that it withholds. */
const PROXY_SECONDS = 6;
const LINE_LENGTH_MAX = 300;
/** The flags that become cluster options, so that every kind of target gets them in its way. */
const PORTABLE_FLAG = /^--(?:snapshot-count|quota-backend-bytes)=/;

/** Every command lists the situations, so their steps are validated only when they are needed. */
export function situationsIn(file: string): readonly Situation[] {
  const { situation: header } = JSON.parse(readFileSync(file, 'utf8')) as { situation: Header };
  let plan: Plan | undefined;
  const planOf = (): Plan => (plan ??= readPlan(file));
  return (header.hasProxyVariant ? [false, true] : [false]).map((isProxied) => {
    const saved: Saved = {
      ...(isProxied ? throughProxy(header) : header),
      name: (isProxied ? 'proxy-' : '') + basename(file, '.json'),
      isProxied,
      clusterOptions: () => ({ ...optionsOf(planOf()), ...(isProxied && { grpcProxy: true }) }),
      skipReason: (target) => skipReasonOf(planOf(), target),
      run: (stage, context) => runSections(saved, planOf(), stage, context),
    };
    return header.checksLeaks ? withAftermathChecks(saved) : saved;
  });
}

function throughProxy(header: Header): Header {
  const { promise, failureTitle, needs, seconds, tags = [] } = header;
  return {
    ...header,
    promise: promise + PROXY_SUFFIX,
    failureTitle: failureTitle + PROXY_SUFFIX,
    needs: [...needs, 'grpcProxy'],
    seconds: seconds + PROXY_SECONDS,
    tags: tags.filter((tag) => tag !== 'kubernetes'),
  };
}

function optionsOf(plan: Plan): TargetOptions {
  const { flags = [] } = plan.cluster;
  const { quotaBytes } = limitsOf(flags);
  const snapshotCount = Number(/--snapshot-count=(\d+)/.exec(flags.join())?.[1]);
  return {
    ...clusterOptionsFor(plan),
    // Only a power failure needs the undo log, which slows every write.
    ...(!plan.steps.flatMap(featuresOfStep).includes('power') && { disks: 'shared' }),
    flags: flags.filter((flag) => !PORTABLE_FLAG.test(flag)),
    ...(quotaBytes < Infinity && { quotaBytes }),
    ...(snapshotCount > 0 && { snapshotCount, catchUpEntries: 1 }),
  };
}

function skipReasonOf(plan: Plan, target: Cluster): string | undefined {
  const { members } = plan.cluster;
  const needsPeers = plan.steps.some((step) =>
    isFault(step) ? step.member !== 'all' : 'tests' in step && step.tests === 'several members',
  );
  if (needsPeers && target.description.memberCount < members)
    return `the test needs ${members} members`;
  const missing = optionsOf(plan).flags!.find(
    (flag) => !target.flagChoices || respelled(flag, offeredFlags(target.flagChoices())) !== flag,
  );
  return missing && `the store has no flag ${missing}`;
}

/** Replaces a kill at a file call of a compaction with one that follows its start by a delay. */
function withDelayedKill(step: Step): readonly Step[] {
  if (step.f !== 'compact' || step.fault?.f !== 'kill') return [step];
  return [
    { f: 'compact', value: { revision: step.value.revision } },
    { f: 'wait', ms: CALL_MS * (step.fault.skip ?? 0) },
    { f: 'kill', member: 'all' },
    // Without a step here, a read of the whole state would delay the kill.
    { f: 'wait', ms: 0 },
    { f: 'recover' },
  ];
}

/** Qualifies a pass unless the events that the plan is about were observed. */
function withProof(
  verdict: TestVerdict,
  { event }: Saved,
  steps: readonly Step[],
  { counts }: CaseResult,
  { cluster, recorder }: Stage,
): TestVerdict {
  if (event && !counts[event]) return withoutProof(verdict, optionalEvents[event]);
  const { operations } = recorder.history();
  const isInterrupted = (step: Step): boolean =>
    operations.some(({ f, outcome }) => f === step.f && outcome === 'info');
  if (!steps.filter((step) => isRequest(step) && step.fault).every(isInterrupted))
    return withoutProof(verdict, 'a fault interrupted the request');
  return steps.some((step) => 'bySnapshot' in step) ? withSnapshotProof(verdict, cluster) : verdict;
}

/** Runs a plan. After a failure in a section with a kind, the later ones get a new cluster. */
async function runSections(
  saved: Saved,
  { cluster, steps: planned }: Plan,
  first: Stage,
  context: SearchContext,
): Promise<TestVerdict> {
  const isKubernetes = !profiles[context.profile].usesFullApi;
  const all = first.cluster.capabilities.has('fileCalls')
    ? planned
    : planned.flatMap(withDelayedKill);
  let section: SectionStep | undefined;
  const sectionOf = new Map(
    all.map((step) => [step, step.f === 'section' ? (section = step) : section]),
  );
  let steps = all.filter((step) => !isKubernetes || !sectionOf.get(step)?.needsFullApi);
  let stage = first;
  let runCount = 0;
  const { signal } = first.options;
  /** Returns nothing if the run is stopped first, so that the failures so far are kept. */
  const run = async (): Promise<SavedRun | undefined> => {
    if (runCount++ > 0) {
      const starting = stage.close().then(() => context.startCluster(`run-${runCount}`));
      const next = await unlessAborted(starting, signal);
      if (next === undefined) return undefined;
      stage = next;
    }
    return runOn(stage, saved, { cluster, steps }, isKubernetes);
  };
  const findings: SituationFailure[] = [];
  let verdict: TestVerdict | undefined;
  while (verdict === undefined) {
    const result = await run();
    if (result === undefined) break;
    const { failure, stepCount, outage } = result;
    const failed = sectionOf.get(steps[stepCount - 1]!);
    verdict = verdictWithoutFinding(saved, result, failed);
    verdict &&= withProof(verdict, saved, planned, result, stage);
    if (verdict !== undefined || failure === undefined) break;
    const { outcome, replays } = await confirmIn(failure, run);
    if (outcome !== 'confirmed') {
      const ending =
        outcome === 'dismissed' ? 'but it did not recur' : 'and its runs did not finish';
      verdict = (outcome === 'open' ? unconfirmedVerdict : noVerdict)(
        `${failure.actual}, ${ending}`,
      );
      break;
    }
    const finding = withControls(findingOfFailure(saved, failure, failed, stage), { outage });
    const found = { ...result, failure, plan: planAsRun({ cluster, steps }, result) };
    findings.push({
      finding: withSavedPlan(finding, saved, { ...found, replays, isMinimal: false }),
      lines: traceOf(result),
      script: result.script,
      lacksResponse: failure.isTimeout === true,
    });
    const next = steps.findIndex(({ f }, i) => f === 'section' && i >= stepCount);
    if (failed?.kind === undefined || next < 0) break;
    steps = steps.filter((step, i) => i >= next || sectionOf.get(step) === undefined);
  }
  const { actual = '', expected = '' } = findings[0]?.finding ?? {};
  return findings.length > 0 ? { ...violation(actual, expected), findings } : verdict!;
}

/** The scheduler repeats a situation by itself, and does so alone if it has timed out. */
async function confirmIn(
  failure: Failure,
  run: () => Promise<SavedRun | undefined>,
): Promise<Confirmation> {
  if (!needsRepeat(failure) || failure.isTimeout)
    return { outcome: 'confirmed', replays: { runs: 1, failures: 1 } };
  const again = async (): Promise<boolean | undefined> => {
    const result = await run();
    return result && !result.doubt ? result.failure?.symptom === failure.symptom : undefined;
  };
  return confirm(proofFor(failure), again);
}

/** Lets a baseline try the finding by its plan, and a search recognize its other forms. */
function withSavedPlan(finding: Finding, { name, isProxied }: Saved, result: Result): Finding {
  // A plan cannot start the proxy.
  if (isProxied) return finding;
  const { signature, title } = finding;
  const shows = { signature, title, ...factsOfDefect(result), situation: name };
  return { ...finding, plan: planText({ ...result.plan, ignores: ['wrong-versions'] }, shows) };
}

async function runOn(
  stage: Stage,
  saved: Saved,
  plan: Plan,
  isKubernetesProfile: boolean,
): Promise<SavedRun> {
  const { cluster, target, signal } = stage;
  // In any profile, such a plan must work on a store that serves only the requests of Kubernetes.
  const isKubernetes = hasTag(saved, 'kubernetes');
  const sender = new Sender(
    stage.connect(),
    prefixFor(isKubernetesProfile || hasTag(saved, 'basic')),
    0n,
    isKubernetesProfile,
  );
  // A missing tool skips the test before its steps take any time.
  for (const step of plan.steps) if ('members' in step) toolFor(cluster, step);
  const limits = limitsOf([...(target.flagChoices?.().fixed ?? []), ...(plan.cluster.flags ?? [])]);
  let ignored: Failure | undefined;
  const execution = new Execution(
    cluster,
    sender,
    signal,
    PATIENCE_MS + transferMsOf(plan),
    undefined,
    {
      // The next step could overwrite what a restart has damaged.
      beforeStep: async () => stage.restartCheck?.compare(),
      around: (_step, _request, send) => send(),
    },
  );
  const result = await runCase(plan, execution, {
    limits: { ...limits, ...(saved.mayCompact && { compactsItself: true }) },
    isKubernetes,
    hasGaps: isKubernetes,
    isLive: false,
    needsEveryStep: true,
    // The proxy is in front of the first member.
    keepsOrder: saved.isProxied,
    isKnown: (failure) => isForOtherTests(saved, failure) && Boolean((ignored = failure)),
    ...(saved.symptoms && { lastPhase: 'checks', ignores: ['wrong-versions'] }),
  });
  const takesFlags = target.flagChoices?.().helpTexts.length !== 0;
  // A store that is not full rightly accepts the writes that the plan expects it to reject.
  const mayHaveRoom = !result.failure || result.failure.kind.category === 'api';
  if (result.shortfall && mayHaveRoom && limits.hasSmallQuota && !takesFlags)
    throw new Unsupported(`a test cannot set the quota of this store, and ${result.shortfall}`);
  const outage =
    result.failure?.crash && (await unlessAborted(observeOutage(execution, signal), signal));
  return { ...(result.shortfall && ignored && { failure: ignored }), ...result, outage };
}

/** Returns the label of a failure that the plan is about. A hang is one only if it is listed. */
function labelOf({ symptoms }: Saved, { symptom, kind, crash }: Failure): Label | undefined {
  if (crash !== undefined) return undefined;
  if (symptoms === undefined) return kind === findingKinds.hang ? undefined : {};
  return symptoms[symptom] ?? symptoms[kind.kind] ?? symptoms[kind.category];
}

/** The random requests report each difference from etcd's API once, and not for every plan. */
function isForOtherTests(saved: Saved, failure: Failure): boolean {
  return failure.kind.category === 'api' && labelOf(saved, failure) === undefined;
}

function verdictWithoutFinding(
  saved: Saved,
  result: CaseResult,
  section: SectionStep | undefined,
): TestVerdict | undefined {
  const { failure, unsupported, shortfall, doubt = shortfall, counts } = result;
  if (failure?.crash !== undefined) return undefined;
  if (unsupported !== undefined) throw new Unsupported(unsupported);
  const isBeside =
    failure && (!section?.tests || (saved.trigger !== 'fault' && isForOtherTests(saved, failure)));
  // The table and the random requests send such plain requests too, and name their defects better.
  if (hasTag(saved, 'basic') && isBeside && failure.kind.category === 'api')
    throw new Unsupported(`a difference from etcd's API ended it: ${observedIn(failure)}`);
  // Such a difference has ended the test. As a finding it joins its cause, and can be accepted.
  if (failure !== undefined && isForOtherTests(saved, failure)) return undefined;
  if (doubt !== undefined) return noVerdict(doubt);
  if (failure !== undefined) return undefined;
  const evidence = (saved.evidence ?? []).map((name) => [name, counts[name] ?? 0] as const);
  return pass({ requests: counts.answered, ...Object.fromEntries(evidence) });
}

function observedIn({ sent, actual, expected }: Failure): string {
  const [request, got, wanted] = [sent ? `${describePlanned(sent)} -> ` : '', actual, expected].map(
    brief,
  );
  return `${request}${got}; expected: ${wanted}`;
}

function brief(text: string): string {
  return shortened(text, LINE_LENGTH_MAX);
}

function findingOfFailure(
  saved: Saved,
  failure: Failure,
  section: SectionStep | undefined,
  stage: Stage,
): Finding {
  const { name, trigger, isProxied } = saved;
  const { actual, expected, sent, crash } = failure;
  const step = sent && { step: { text: brief(describePlanned(sent)) } };
  const context = {
    actual,
    expected,
    trigger,
    ...(hasTag(saved, 'kubernetes') && !section?.needsFullApi && { isSentByKubernetes: true }),
    ...stage.describeObserved(),
    ...step,
  };
  if (crash !== undefined) return crashFinding(crash, name, context);
  const details = { ...context, observed: observedIn(failure), marks: marksOf(failure) };
  const isControl = hasTag(saved, 'basic') && section?.tests === undefined;
  const label = isControl ? undefined : labelOf(saved, failure);
  if (label === undefined) {
    const { kind, traits = [] } = failure;
    const isShared = kind === findingKinds.hang && context.fault === undefined;
    const names = signaturesOf(saved, { kind, isShared });
    return findingOf(kind, { ...details, ...names, traits: [...traits, INCIDENTAL] });
  }
  const { kind: id, title, category = saved.category, traits } = { ...label, ...section };
  // A defect that shows through the proxy is usually its own, so it gets a kind of its own.
  const [prefix, suffix] = isProxied ? ['proxy-', PROXY_SUFFIX] : ['', ''];
  const own = { ...checkOf(saved), category, ...(id && { kind: prefix + id }) };
  const kind = Object.values(findingKinds).find((one) => one.kind === id) ?? own;
  return findingOf(kind, {
    ...details,
    ...signaturesOf(saved, id === undefined ? {} : { kind }),
    ...(title && { title: title + suffix }),
    ...(traits && { traits }),
    ...(section?.tests && { breaks: section.tests }),
  });
}

function traceOf({ lines, failure }: CaseResult): ProvenFinding['lines'] {
  // Any step may have built the state that the failure needs, so none is left out.
  const steps = offendingAt(lines.map(brief), failure!.line ?? -1);
  return [...steps, ...comparisonLines(failure!.actual, failure!.expected)];
}

export const savedSituations: readonly Situation[] = readdirSync(SAVED_FOLDER)
  .filter((name) => name.endsWith('.json'))
  .flatMap((name) => situationsIn(join(SAVED_FOLDER, name)));
