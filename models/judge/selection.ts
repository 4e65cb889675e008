/** Selects the models and rules for a history, from its meta line or else from its operations. */

import type { History } from '../../src/history';
import { modelFor, modelNamed, type RegisteredModel } from '../registry';
import type { RuleResult } from '../rules/rule';
import type { Suspect } from '../rules/causes/defect';
import { findMalformed, type ResponseShapes } from '../rules/responseShape';
import { runRules } from '../rules/rules';
import { ruleInputOf } from '../rules/subject';
import { JudgeOptionsError, parseJudgeOptions } from '../rules/judgeOptions';

/** A model that was selected for a history. */
export interface SelectedModel {
  /** Check id: `linearizable`, or `linearizable-revisions` for the stricter of two models. */
  readonly id: string;
  readonly model: RegisteredModel;
  /** The verdict, if it is known without running the model. */
  readonly settled?: { readonly verdict: 'skipped' | 'unknown'; readonly reason: string };
}

/**
 * Returns the models for a history, weakest first; none if no model supports all its operations.
 * The weaker one can finish where the stricter one times out, because unobserved indeterminate
 * writes leave revisions ambiguous but not values.
 */
export function modelsOf(history: History): readonly SelectedModel[] {
  const options = parseJudgeOptions(history.meta);
  if (options === undefined) {
    const model = modelFor(history);
    return model === undefined ? [] : [{ id: 'linearizable', model }];
  }
  const { valueModel, revisionModel, revisionGaps } = options;
  const gapsVerdict = revisionGaps && {
    verdict: 'skipped' as const,
    reason: `skipped, because other writers leave gaps in the revisions: ${revisionGaps}`,
  };
  // A run in which nothing succeeded is trivially linearizable, which proves nothing.
  const noSuccess = history.operations.some(({ outcome }) => outcome === 'ok')
    ? undefined
    : { verdict: 'unknown' as const, reason: 'no operation succeeded' };
  const selected = [
    ['valueModel', valueModel, noSuccess],
    ['revisionModel', revisionModel, gapsVerdict || noSuccess],
  ] as const;
  return selected
    .flatMap(([field, name, settled]) =>
      name === undefined ? [] : [{ model: knownModel(field, name), ...(settled && { settled }) }],
    )
    .map((entry, i) => ({ id: i === 0 ? 'linearizable' : 'linearizable-revisions', ...entry }));
}

function knownModel(field: string, name: string): RegisteredModel {
  const model = modelNamed(name);
  if (model === undefined)
    throw new JudgeOptionsError(`judge.${field}`, 'the name of a model', name);
  return model;
}

/** Checks a history against its rules. Finding causes is too slow if only the verdict is needed. */
export function judgeRules(history: History, { findsCauses = true } = {}): readonly RuleResult[] {
  return judgeWithModels(history, findMalformed(history), findsCauses ? [] : undefined).rules;
}

/** Runs the rules. If `suspects` (failed models) is given, also finds each failure's cause. */
export function judgeWithModels(
  history: History,
  shapes: ResponseShapes,
  suspects: readonly Suspect[] | undefined,
): ReturnType<typeof runRules> {
  const options = parseJudgeOptions(history.meta);
  // Fast path without rules: property tests check thousands of histories per second.
  const hasNoRules = options?.rules.length === 0 && history.watch === undefined;
  if (hasNoRules && shapes.malformed.length === 0 && !suspects?.length) return { rules: [] };
  const ruleInput = ruleInputOf(history, options, {}, options !== undefined, shapes);
  return runRules(ruleInput, options?.rules, suspects);
}
