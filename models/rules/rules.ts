/** Runs the rules that a history's meta line lists, or else all that apply to the history. */

import type { History } from '../../src/history';
import { catalogue, ruleNames, type CatalogueEntry, type RuleName } from './catalogue';
import type { Suspect } from './causes/defect';
import { ruleInputOf, type RulesOptions, type RuleInput } from './subject';
import { attributeFailures, type AttributedResults } from './causes/causes';
import { byCause, type RuleResult } from './rule';

/**
 * Checks an etcd history against all applicable rules, such as those for watches and leases. It
 * ignores any `judge` options in the history's meta line.
 */
export function checkEtcdRules(
  history: History,
  options: RulesOptions = {},
  findsCauses = true,
): readonly RuleResult[] {
  return runRules(ruleInputOf(history, {}, options), undefined, findsCauses ? [] : undefined).rules;
}

/** Rules that the others depend on; they run even if the history does not list them. */
const baseRules = ['response-shape', 'full-history'] as const;

/**
 * Runs the named rules in order, or else all that apply. If `suspects` (failed models) is given,
 * also finds the cause of each failure.
 */
export function runRules(
  subject: RuleInput,
  names: readonly RuleName[] | undefined,
  suspects: readonly Suspect[] | undefined,
): { readonly rules: readonly RuleResult[]; readonly models?: AttributedResults['models'] } {
  const entries: Readonly<Record<RuleName, CatalogueEntry>> = catalogue;
  const optional = names ? baseRules.filter((name) => !names.includes(name)) : ruleNames;
  const selected = [
    ...optional.filter((name) => entries[name].applies?.(subject)),
    ...(names ?? []),
  ];
  const found = selected.map((name) => ({
    name,
    results: entries[name].check(subject).flatMap(byCause),
  }));
  const causes = suspects && attributeFailures(found, subject, suspects);
  const rules = (causes?.attributed ?? found).flatMap(({ name, results }) => {
    const isQuiet = names === undefined && name !== undefined && entries[name].isQuiet;
    return isQuiet ? results.filter(({ looked }) => looked > 0) : results;
  });
  return { rules, ...(causes && { models: causes.models }) };
}
