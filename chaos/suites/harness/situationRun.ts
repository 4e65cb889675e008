/** Runs one situation (a short test) on a new cluster, and collects its failure and crashes. */
import { join } from 'node:path';

import { findingKinds, findingOf } from '../../../models';
import { rankOf } from '../../../models/check';
import { checkSingleKeys } from '../../../models/rules/singleKeys';
import { comparisonLines } from '../../../reports';
import { isInternalError } from '../../../src/base/helpers/internalError';
import type { Operation } from '../../../src/history';
import { crashFinding, crashOf } from '../../stage/checks/crash';
import type { EarlierDefects } from '../../plans/triage/earlier';
import { Random } from '../../time/random';
import { denial } from '../../stage/script/correct';
import { observedCrash, scriptOf } from '../../stage/script/script';
import {
  hasResponse,
  hasTag,
  runTest,
  suspiciousVerdict,
  noVerdict,
  Unsupported,
  violation,
  type FailVerdict,
  type TestRun,
  type TestVerdict,
  type MakeCluster,
  type ProvenFinding,
  type RunTestOptions,
  type Stage,
} from '../../stage';
import { hangInScript } from '../../stage/hangs';
import { PROGRESS } from '../../cluster/targets/flaws';
import type { UnexpectedExit } from '../../cluster/targets/target';
import { crashExcerpt, hasLostPort } from '../../cluster/targets/logs/exitReason';
import { pause } from '../../time/wait';
import { checkOf, signaturesOf, type Situation } from './situation';

export interface SituationFailure extends ProvenFinding {
  /** Whether the offending request got no response. Default false. */
  readonly lacksResponse?: boolean;
}

/** The outcome of one run. It is plain data, since it may come from another process. */
export interface SituationRun {
  readonly judgement: TestVerdict;
  /** The failures that the test itself found, as opposed to a crash. */
  readonly failures: readonly SituationFailure[];
  readonly crashes: readonly ProvenFinding[];
  /** Whether the cluster failed to start. */
  readonly failedToStart: boolean;
  readonly isInterrupted: boolean;
  readonly seconds: number;
}

/** The signature of a member that hangs although the test did nothing to it. */
export const HANG_SIGNATURE = findingKinds.hang.kind;

/** Request timeout. A failure that follows from it must recur, as `timeouts.ts` demands. */
const TIMEOUT_MS = 5_000;
/** Time to wait after a failure, since the member exit that caused it is noticed a bit later. */
const EXIT_NOTICE_MS = 100;

export async function runSituation(
  situation: Situation,
  attempt: number,
  options: RunTestOptions<EarlierDefects> & { readonly directory: string },
): Promise<SituationRun> {
  const { name } = situation;
  const startMs = performance.now();
  const seed = `${options.seed}/${attempt}`;
  const makeCluster: MakeCluster = (dir, cluster) => {
    const upgraded = pickUpgradedCount(new Random(`${seed}/${name}/versions`), cluster.memberCount);
    return options.makeCluster(dir, { upgraded, ...cluster });
  };
  const keys = hasTag(situation, 'kubernetes') ? 'kubernetes' : 'all';
  const run = await runTest(withPostChecks(situation), {
    ...options,
    seed,
    makeCluster,
    timeoutMs: TIMEOUT_MS,
    // A search checks each of its attempts by itself.
    comparedKeys: hasTag(situation, 'search') || situation.comparesOwnKeys ? undefined : keys,
    directory: join(options.directory, `${name}-${attempt}`),
    onNotice: (text) => options.onNotice?.(`${name}: ${text}`),
  });
  const { stop, stage } = run;
  const isInterrupted = stop !== undefined && options.signal?.aborted === true;
  const judgement = verdictOf(run, isInterrupted);
  const failure = judgement.verdict === 'fail' ? judgement : undefined;
  const violations = failure ? [failure, ...(failure.others ?? [])] : [];
  const exits = failure?.findings && !failure.omitsCrashes ? [] : (stage?.crashes ?? []);
  const crashes = exits.filter((exit) => !hasLostPort(exit));
  return {
    // The mark of the offending step is a function, and the findings already describe that step.
    judgement: failure
      ? { ...violation(failure.actual, failure.expected), doubt: failure.doubt }
      : judgement,
    failures: failure?.findings ?? violations.map((one) => failureOf(situation, stage!, one)),
    crashes: crashes.map((exit) => crashIn(situation, stage!, exit)),
    failedToStart: stage === undefined && stop?.verdict === 'unknown',
    isInterrupted,
    seconds: (performance.now() - startMs) / 1_000,
  };
}

function verdictOf(run: TestRun<TestVerdict>, isInterrupted: boolean): TestVerdict {
  // A member that cannot bind its port is down through no fault of the store.
  const portless = run.stage?.unexpectedExits.find(hasLostPort);
  if (portless) return noVerdict(`another program took a port of ${portless.member}`);
  const { stop } = run;
  if (stop === undefined) return run.result;
  // A bug of ours may have hidden a failure, so neither a retry nor the deadline excuses it.
  if (isInternalError(stop.error) && !isInterrupted) return suspiciousVerdict(stop.reason);
  // Keep only the first line; the rest is the logs of members that did not start.
  return stop.verdict === 'skipped'
    ? { verdict: 'skipped', reason: stop.error.message.split('\n', 1)[0]! }
    : noVerdict(stop.reason.split('\n', 1)[0]!);
}

/** With two versions, picks how many members run the newer one, so that both are present. */
function pickUpgradedCount(random: Random, memberCount = 3): number {
  return memberCount === 1 ? random.integer(2) : 1 + random.integer(memberCount - 1);
}

/** Wraps a test with follow-up checks (e.g. for a hang) that run before the cluster stops. */
function withPostChecks(situation: Situation): Situation {
  const run: Situation['run'] = async (stage, context) => {
    try {
      let judgement = await situation.run(stage, context);
      // A search has checked each of its attempts by itself, and knows how many it has made.
      if (hasTag(situation, 'search')) return judgement;
      // The runner of plans stops at an abort, so whatever it has found came before that.
      const isFromPlan = 'findings' in judgement || 'isUnconfirmed' in judgement;
      if (isFromPlan && stage.options.signal?.aborted) return judgement;
      // An abort ends waits early, so a verdict that comes after it proves nothing.
      stage.options.signal?.throwIfAborted();
      const isPlain = isFromPlan || situation.comparesOwnKeys;
      const worse = isPlain ? undefined : worseInHistory(situation, stage, judgement);
      if (worse !== undefined) return worse;
      if (!isFromPlan) skipIfLeftOut(stage, judgement.verdict);
      judgement = (await stage.restartCheck?.after(judgement)) ?? judgement;
      if (judgement.verdict === 'unknown') return (await hangInScript(stage)) ?? judgement;
      if (judgement.verdict !== 'fail') return judgement;
      await pause(EXIT_NOTICE_MS, stage.signal);
      // A broken watch connection may explain the failure.
      const doubt = await stage.inconclusiveReason();
      if (doubt === undefined) return judgement;
      return noVerdict(`${judgement.actual}; expected: ${judgement.expected}; but ${doubt}`);
    } catch (error) {
      if (error instanceof Unsupported || stage.signal.aborted) throw error;
      await pause(EXIT_NOTICE_MS, stage.signal);
      const cause = (await hangInScript(stage)) ?? (await stage.restartCheck?.firstFailure());
      if (cause !== undefined) return cause;
      if (!isInternalError(error)) skipIfLeftOut(stage, 'unknown');
      throw error;
    }
  };
  return { ...situation, run };
}

/** A script takes a stream that we have ended for a failure, and may miss any other request. */
function skipIfLeftOut({ cluster: { leftOut } }: Stage, verdict: TestVerdict['verdict']): void {
  const ofStream = leftOut?.get('watch') ?? leftOut?.get(PROGRESS);
  const [any] = leftOut?.values() ?? [];
  const reason = verdict === 'fail' ? ofStream : verdict === 'unknown' ? any : undefined;
  if (reason !== undefined) throw new Unsupported(reason);
}

/** A situation looks for one thing, and may see only a mild effect of what its requests show. */
function worseInHistory(
  situation: Situation,
  stage: Stage,
  own: TestVerdict,
): FailVerdict | undefined {
  const { check, violation: found } = checkSingleKeys(stage.recorder.history().operations);
  if (found === undefined) return undefined;
  const { message, kind = check, culprit, operations: proof } = found;
  if (own.verdict === 'fail' && rankOf((own.kind ?? situation).category) <= rankOf(kind.category))
    return undefined;
  const step = ({ id }: Operation): boolean => id === (culprit as Operation).id;
  return violation(message, 'a linearizable history', { kind, step, proof, isShared: true });
}

function failureOf(situation: Situation, stage: Stage, failure: FailVerdict): SituationFailure {
  const { trigger } = situation;
  const { actual, expected, kind = checkOf(situation), title, traits, step: mark } = failure;
  const { step, fault } = stage.describeObserved(mark);
  const member = step?.member !== undefined && stage.names.length > 1 ? `${step.member}: ` : '';
  const request = step === undefined ? '' : `${member}${step.text} -> `;
  const finding = findingOf(kind, {
    ...signaturesOf(situation, failure),
    ...(failure.kind === undefined && situation.names),
    observed: `${request}${actual}; expected: ${expected}`,
    actual,
    expected,
    trigger,
    ...(title !== undefined && { title }),
    ...(step && { step }),
    ...(fault && { fault }),
    ...(traits && { traits }),
  });
  const script = scriptOf(stage.cluster.transcript, {
    // A script compares responses, and not how much time or memory they took.
    sinceMs: kind.category === 'resources' ? undefined : stage.sendTimeOf(mark),
    correct: failure.correct ?? (kind.category === 'access' ? denial : undefined),
  });
  const lines = [...stage.trace(mark, failure.proof), ...comparisonLines(actual, expected)];
  return { finding, lines, script, lacksResponse: typeof mark === 'object' && !hasResponse(mark) };
}

function crashIn({ name, trigger }: Situation, stage: Stage, exit: UnexpectedExit): ProvenFinding {
  const crash = crashOf(exit);
  const finding = crashFinding(crash, name, {
    trigger,
    ...stage.describeObserved(),
  });
  const lines = [...stage.trace(), `the log of ${exit.member}:`, ...crashExcerpt(exit.logTail)];
  return { finding, lines, script: scriptOf(stage.cluster.transcript, observedCrash(crash)) };
}
