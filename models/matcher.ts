/**
 * The matcher for Jest and Vitest: `expect(history).toBeLinearizable(models.register())`.
 *
 * `src/matcher.ts` supplies the clock and heap usage that pure code lacks, so a search stops before
 * it fills the heap. An inconclusive check fails both the assertion and its negation.
 */

import { counted } from '../src/basics/words';
import { requireHistory, requireModel, withNormalizedOutputs } from '../src/history';
import type { History, Operation } from '../src/history';
import type { CheckOptions } from './checker/linearizability';
import { explainFailure } from './explain/counterexample';
import type { Model } from './model';
import { vacuousReason } from './judge/vacuous';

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
      return matchLinearizable(this, history, model, { ...defaults, ...options });
    },
  };
}

function listOf(history: History | readonly Operation[]): readonly Operation[] {
  return 'operations' in history ? history.operations : history;
}

function matchLinearizable<State>(
  { isNot }: MatcherContext,
  history: History | readonly Operation[],
  model: Model<State>,
  options: CheckOptions,
): MatcherResult {
  const normalized = withNormalizedOutputs(requireHistory(history));
  const result = explainFailure(normalized, requireModel(model), options);
  const { verdict: rawVerdict, operations, explanation } = result.verdict;
  const vacuous = rawVerdict === 'ok' ? vacuousReason(listOf(normalized), model) : undefined;
  const verdict = vacuous === undefined ? rawVerdict : 'unknown';
  const reason = vacuous ?? result.verdict.reason;
  const why = result.counterexamples[0]?.message ?? explanation?.message;
  const subject = `the history of ${counted(operations, 'operation')}`;
  const quality = model.guarantee === undefined ? 'linearizable' : 'valid per key';
  switch (verdict) {
    case 'ok':
      return {
        pass: true,
        message: () =>
          `${subject} is ${quality} for the model ${model.name}, but was expected not to be`,
      };
    case 'fail':
      return {
        pass: false,
        message: () => `${subject} is not ${quality} for the model ${model.name}: ${why}`,
      };
    case 'unknown':
      return {
        pass: isNot === true,
        // The manual documents this prefix, so tests may match it.
        message: () => `undecided: the check of ${subject} was inconclusive: ${reason}`,
      };
  }
}
