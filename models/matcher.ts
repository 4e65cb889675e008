/**
 * The matcher for Jest and Vitest: `expect(history).toBeLinearizable(models.register())`.
 *
 * `src/matcher.ts` supplies the clock and heap usage that pure code lacks, so a search stops before
 * it fills the heap. An inconclusive check fails both the assertion and its negation.
 */

import { counted } from '../src/base/helpers/words';
import {
  requireHistory,
  requireModel,
  withNormalizedOutputs,
  type History,
  type Operation,
} from '../src/history';
import type { CheckOptions, Verdict } from './checker/linearizability';
import { explainFailure } from './explain/counterexample';
import { vacuousReason } from './judge/uncheckedResponses';
import type { Model } from './model';

export interface LinearizabilityMatchers<Result> {
  toBeLinearizable<State>(model: Model<State>, options?: CheckOptions): Result;
}

interface MatcherContext {
  readonly isNot?: boolean;
}

interface MatcherResult {
  readonly pass: boolean;
  readonly message: () => string;
}

type Matcher = <State>(
  this: MatcherContext,
  history: History | readonly Operation[],
  model: Model<State>,
  options?: CheckOptions,
) => MatcherResult;

/** Returns the matchers for `expect.extend`. An assertion's own options override `defaults`. */
export function matchersWith(defaults: CheckOptions): { readonly toBeLinearizable: Matcher } {
  return {
    toBeLinearizable(history, model, options) {
      const { verdict, text } = assess(history, model, { ...defaults, ...options });
      const pass = verdict === 'unknown' ? this.isNot === true : verdict === 'ok';
      return { pass, message: () => text };
    },
  };
}

function assess<State>(
  history: History | readonly Operation[],
  model: Model<State>,
  options: CheckOptions,
): { readonly verdict: Verdict['verdict']; readonly text: string } {
  const normalized = withNormalizedOutputs(requireHistory(history));
  const list = 'operations' in normalized ? normalized.operations : normalized;
  const result = explainFailure(normalized, requireModel(model), options);
  const { verdict: rawVerdict, operations, explanation } = result.verdict;
  const vacuous = rawVerdict === 'ok' ? vacuousReason(list, model) : undefined;
  const verdict = vacuous === undefined ? rawVerdict : 'unknown';
  const reason = vacuous ?? result.verdict.reason;
  const why = result.counterexamples[0]?.message ?? explanation?.message;
  const subject = `the history of ${counted(operations, 'operation')}`;
  const quality = model.guarantee === undefined ? 'linearizable' : 'valid per key';
  const texts = {
    ok: `${subject} is ${quality} for the model ${model.name}, but was expected not to be`,
    fail: `${subject} is not ${quality} for the model ${model.name}: ${why}`,
    // The manual documents this prefix, so tests may match it.
    unknown: `undecided: the check of ${subject} was inconclusive: ${reason}`,
  };
  return { verdict, text: texts[verdict] };
}
