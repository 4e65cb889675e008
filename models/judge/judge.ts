/**
 * Checks a history against the models and rules that apply to it, and explains the failures.
 *
 * Chaos runs, `crucible check`, the simulator and property tests all use this entry point. It is a
 * generator that yields each search, so searches can run on this thread or on workers.
 */

import type { History } from '../../src/history';
import type { Check } from '../check';
import type { CheckOptions, Verdict } from '../checker/linearizability';
import type { Counterexample } from '../explain/counterexample';
import { modelNamed, type RegisteredModel } from '../registry';
import { findMalformed, withoutMalformed } from '../rules/responseShape';
import type { RuleResult, Violation } from '../rules/rule';
import { findLostWrites } from './lostWrites';
import { linearizable, linearizableRevisions, suspectOf, violationOfModel } from './modelChecks';
import { judgeWithModels, modelsOf, type SelectedModel } from './selection';

/** Options of `judge`. The search limits apply to each model separately. */
export interface JudgeLimits extends CheckOptions {
  /** The model to check. Default: selected from the history's meta line or its operations. */
  readonly model?: RegisteredModel | undefined;
  /**
   * Whether to compute counterexamples and root causes. Default true. If false, checking also stops
   * at the first failed model, which speeds up loops that generate or shrink cases.
   */
  readonly explains?: boolean;
  /** Whether to look for root causes, which can cost more than the verdict. Default true. */
  readonly findsCauses?: boolean;
  /** Time limit in ms for minimizing one model's counterexamples; needs `now`. Default 5000. */
  readonly explainMs?: number;
}

export interface ModelResult {
  /** Id of the check: `linearizable`, `linearizable-revisions`, or that of a session guarantee. */
  readonly id: string;
  readonly check: Check;
  readonly model: RegisteredModel;
  readonly verdict: Verdict;
  /** Set if the model does not apply to this history; the verdict is then `unknown`. */
  readonly isSkipped?: true;
  /** On failure: a minimal counterexample for each key that fails. */
  readonly counterexamples: readonly Counterexample[];
  /** Set if this failure is a root cause. It may be simpler than `counterexamples`. */
  readonly violation?: Violation;
  /** If the failure is a symptom: the id of the failed check that explains it. */
  readonly follows?: string;
  /** If `model` imitates a lenient checker such as Jepsen's: the result of a stricter model. */
  readonly stricter?: StricterResult;
}

export interface StricterResult {
  readonly model: string;
  /** What this model requires beyond the model that gave the verdict. */
  readonly asks: string;
  readonly verdict: Verdict['verdict'];
  readonly explanation?: string;
}

export interface Judgement {
  /** `fail` if any model or rule fails; otherwise the verdict of `decisive`, or of the rules. */
  readonly verdict: Verdict['verdict'];
  /** The results of the models, weakest first. */
  readonly models: readonly ModelResult[];
  /** The strictest model that fails, else the strictest that applies. */
  readonly decisive: ModelResult | undefined;
  /** The results of the rules, including those that found nothing to check. */
  readonly rules: readonly RuleResult[];
  /** The history as the models saw it: malformed responses are replaced by unknown outcomes. */
  readonly history: History;
}

/** A linearizability search that `judge` asks its caller to run. */
export interface SearchRequest {
  readonly history: History;
  readonly model: RegisteredModel;
  readonly limits: CheckOptions;
}

type SearchSteps<Result> = Generator<SearchRequest, Result, Verdict>;

export const EXPLAIN_MS_DEFAULT = 5_000;
/** Time limit for the optional check with a stricter model, whose result is only advisory. */
const STRICTER_MS_MAX = 5_000;
/** Minimum time for re-running a model in root cause analysis, so cheap runs never time out. */
const RECHECK_MS_MIN = 500;
/** Limit on search nodes when a model is re-run without a clock. */
const RECHECK_NODES_MAX = 1_000_000;

/** Checks a history. @throws JudgeOptionsError (invalid meta line), ModelError (operation). */
export function judge(history: History, limits: JudgeLimits = {}): Judgement {
  const steps = judgeSteps(history, limits);
  let step = steps.next();
  while (step.done !== true) {
    const search = step.value;
    step = steps.next(search.model.check(search.history, search.limits));
  }
  return step.value;
}

/** Like `judge`, but the caller runs the searches, for example on worker threads. */
export async function judgeAsync(
  history: History,
  limits: JudgeLimits,
  search: (search: SearchRequest) => Promise<Verdict>,
): Promise<Judgement> {
  const steps = judgeSteps(history, limits);
  let step = steps.next();
  while (step.done !== true) step = steps.next(await search(step.value));
  return step.value;
}

function* judgeSteps(recorded: History, limits: JudgeLimits): SearchSteps<Judgement> {
  const { explains = true, findsCauses = true } = limits;
  const shapeCheck = findMalformed(recorded);
  const history = withoutMalformed(recorded, shapeCheck.malformed);
  const { now, heap, explainMs: budgetMs = EXPLAIN_MS_DEFAULT } = limits;
  const explaining = { budgetMs, ...(now && { now }), ...(heap && { heap }) };
  const results = (yield* runModels(history, limits)).map((result) => {
    if (!explains || !fails(result)) return result;
    const counterexamples = result.model.counterexamples(history, result.verdict, explaining);
    return { ...result, counterexamples };
  });
  const limitsNow = limitsLeft(explaining);
  const suspects = results.filter(fails).map((result) => suspectOf(result, history, limitsNow));
  // The rules and the search for root causes assume a linearizable store.
  const isWeak = results.some(({ model }) => model.guarantee !== undefined);
  const { rules, models: causes } =
    isWeak || (!explains && suspects.length > 0)
      ? { rules: [], models: undefined }
      : judgeWithModels(history, shapeCheck, explains && findsCauses ? suspects : undefined);
  const appliedRules = rules.filter(({ looked }) => looked > 0);
  const models: ModelResult[] = [];
  for (let result of results) {
    if (appliedRules.length === 0) result = inconclusiveIfVacuous(history, result);
    if (limits.model === undefined) result = yield* withStricter(history, result, limits);
    const isOwnCause = explains && (isWeak || !findsCauses) && fails(result);
    const cause = isOwnCause ? { violation: violationOfModel(result, history) } : undefined;
    models.push({ ...result, ...(cause ?? causes?.get(result.id)) });
  }
  const decisive = models.findLast(fails) ?? models.findLast(({ isSkipped }) => !isSkipped);
  const verdict = verdictOf(decisive, appliedRules);
  return withLostWrites({ verdict, models, decisive, rules, history });
}

/** Adds the writes that the final reads prove lost, as the cause of their keys' failures. */
function withLostWrites(judgement: Judgement): Judgement {
  const { decisive, history, models, rules } = judgement;
  // A history with `judge` options names the rule that checks its final reads.
  if (decisive === undefined || history.meta['judge'] !== undefined) return judgement;
  const { model, verdict, counterexamples } = decisive;
  const failedParts = verdict.partitions.filter((part) => part.verdict === 'fail');
  const failedKeys = new Set(failedParts.map(({ key }) => key));
  const hasFailed = (key: string): boolean => failedKeys.has(key) || failedKeys.has(undefined);
  const loss = findLostWrites(history, model, model.guarantee ? undefined : hasFailed);
  if (loss === undefined) return judgement;
  const isExplained = (key: string | undefined): boolean => key === undefined || loss.keys.has(key);
  const others = counterexamples.filter(({ key }) => !isExplained(key));
  let result = decisive;
  if (others.length > 0) {
    const violation = violationOfModel({ ...decisive, counterexamples: others }, history);
    result = { ...decisive, violation };
  } else if (fails(decisive)) {
    result = { ...decisive, follows: loss.result.rule };
  }
  return {
    verdict: 'fail',
    models: models.map((other) => (other === decisive ? result : other)),
    decisive: result,
    rules: [loss.result, ...rules],
    history,
  };
}

/** Returns a function that gives the limits for re-running a model; all share one deadline. */
function limitsLeft(limits: CheckOptions & { readonly budgetMs: number }): () => CheckOptions {
  const { now, budgetMs } = limits;
  let endMs: number | undefined;
  return () => {
    if (now === undefined) return { nodesMax: RECHECK_NODES_MAX };
    endMs ??= now() + budgetMs;
    return { ...limits, budgetMs: Math.max(RECHECK_MS_MIN, endMs - now()) };
  };
}

function fails({ verdict }: ModelResult): boolean {
  return verdict.verdict === 'fail';
}

function verdictOf(
  decisive: ModelResult | undefined,
  rules: readonly RuleResult[],
): Verdict['verdict'] {
  if (rules.some(({ verdict }) => verdict === 'fail')) return 'fail';
  if (decisive !== undefined) return decisive.verdict.verdict;
  return rules.length > 0 && rules.every(({ verdict }) => verdict === 'ok') ? 'ok' : 'unknown';
}

/** Runs the strictest model first: if it passes, so does the weaker model. */
function* runModels(history: History, limits: JudgeLimits): SearchSteps<readonly ModelResult[]> {
  const selected: readonly SelectedModel[] =
    limits.model === undefined ? modelsOf(history) : [{ id: 'linearizable', model: limits.model }];
  const results: ModelResult[] = [];
  for (const { id, model, settled } of selected.toReversed()) {
    const check =
      model.guarantee ?? (id === linearizable.id ? linearizable : linearizableRevisions);
    const common = { id: check.id, check, model, counterexamples: [] };
    const resultOf = (verdict: Verdict) => ({ ...common, verdict });
    const operations = history.operations.length;
    const noSearch = { model: model.name, operations, partitions: [], nodes: 0, ms: 0 };
    if (settled !== undefined) {
      const result = resultOf({ verdict: 'unknown', ...noSearch, reason: settled.reason });
      results.unshift(settled.verdict === 'skipped' ? { ...result, isSkipped: true } : result);
    } else if (results[0]?.verdict.verdict === 'ok') {
      results.unshift(resultOf({ verdict: 'ok', ...noSearch }));
    } else {
      results.unshift(resultOf(inconclusiveIfTruncated(history, yield { history, model, limits })));
      if (limits.explains === false && fails(results[0]!)) break;
    }
  }
  return results;
}

/** Makes a failure inconclusive if the file is truncated: a missing operation may explain it. */
function inconclusiveIfTruncated({ torn }: History, verdict: Verdict): Verdict {
  if (torn?.file === undefined || verdict.verdict !== 'fail') return verdict;
  const { explanation, ...rest } = verdict;
  const { file } = torn;
  const reason = `${file} is truncated, which may explain this failure: ${explanation?.message}`;
  return { ...rest, verdict: 'unknown', reason };
}

/**
 * Turns a pass into inconclusive if the history is too weak for any store to fail. Histories with
 * `judge` options are exempt, because the run that recorded them checks its own coverage.
 */
function inconclusiveIfVacuous(history: History, result: ModelResult): ModelResult {
  if (result.verdict.verdict !== 'ok' || history.meta['judge'] !== undefined) return result;
  const why = result.model.whyMute(history);
  if (why === undefined) return result;
  const reason = `${why}, so every store would pass`;
  return { ...result, verdict: { ...result.verdict, verdict: 'unknown', reason } };
}

/** If the model only mirrors a checker like Jepsen's, adds the result of a stricter model. */
function* withStricter(
  history: History,
  result: ModelResult,
  limits: JudgeLimits,
): SearchSteps<ModelResult> {
  const { stricter } = result.model;
  if (stricter === undefined || result.isSkipped || fails(result)) return result;
  const model = modelNamed(stricter.name);
  if (!model?.fits(history) || stricter.applies?.(history.operations) === false) return result;
  const budgetMs = Math.min(limits.budgetMs ?? Infinity, STRICTER_MS_MAX);
  const verdict = yield { history, model, limits: { ...limits, budgetMs } };
  if (result.verdict.verdict === 'unknown' && stricter.settles && verdict.verdict === 'ok') {
    return { ...result, model, verdict };
  }
  const stricterResult = {
    model: model.name,
    asks: stricter.asks,
    verdict: verdict.verdict,
    ...(verdict.explanation && { explanation: verdict.explanation.message }),
  };
  return { ...result, stricter: stricterResult };
}
