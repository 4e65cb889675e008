/** The runs that a night makes by itself: the advice on a live cluster, and what did not run. */
import { emptyReport } from '../../../chaos';
import { decided } from '../../../chaos/suites/harness/scenario';
import { defineCheck } from '../../../models';
import {
  commandLineOf,
  inconclusive,
  type CheckResult,
  type CliInvocation,
  type RunReport,
} from '../../../reports';
import { maskedResult } from '../../../reports/result/maskedResult';
import { listed } from '../../base/helpers/words';
import {
  isAboutMemory,
  remedyText,
  sharedAdvice,
  type SharedAdvice,
  type StoreAdvice,
} from '../../etcd/advice';
import type { NightlyOptions } from './options';

/** Work of the night that has no complete result. `title` follows the word "completes". */
export interface Gap {
  readonly title: string;
  readonly reason: string;
}

interface Origin {
  readonly startedAt: Date;
  readonly invocation: CliInvocation;
  readonly options: Pick<NightlyOptions, 'name' | 'seed'>;
}

type Content = Pick<RunReport, 'title' | 'properties' | 'notes'>;

const observed = defineCheck({
  id: 'seen',
  title: 'The live cluster can be observed',
  failureTitle: 'The live cluster cannot be observed',
  category: 'outage',
  evidence: {},
});

const responds = defineCheck({
  id: 'responds',
  title: 'The live cluster responds',
  failureTitle: 'The live cluster does not respond',
  category: 'outage',
  evidence: {},
});

/** The target has no version, so that its track continues across upgrades. */
function runOf(target: string, content: Content, origin: Origin): RunReport {
  const { startedAt, invocation } = origin;
  const { name, seed = '' } = origin.options;
  const report = emptyReport({ ...content, command: commandLineOf(invocation) }, target, '');
  return maskedResult({
    ...report,
    ...content,
    invocation,
    seed,
    target: { ...report.target, ...(name !== undefined && { clusterName: name }) },
    startedAt: startedAt.toISOString(),
    seconds: Math.max(0, (new Date().getTime() - startedAt.getTime()) / 1_000),
  });
}

/** A memory limit that the user has not given is a guess, and so only ever a reason to warn. */
function failsNight(advice: SharedAdvice, store: StoreAdvice): boolean {
  if (store.isLimitAssumed && isAboutMemory(advice)) return false;
  return advice.level === 'limit' || (advice.forecastBytes ?? 0) > store.memoryLimitBytes;
}

function textOf({ what, remedies, inOrder }: SharedAdvice): string {
  if (remedies.length === 0) return what;
  return `${what}. Remedy: ${remedies.map(remedyText).join(inOrder ? '; then ' : '; or ')}`;
}

/** Each check has the id of its rule, so an entry of known.yaml for `advise` applies here too. */
function failureOf(advice: SharedAdvice): CheckResult {
  const { rule } = advice;
  const check = defineCheck({
    id: rule,
    kind: `advise-${rule}`,
    title: `The live cluster passes the rule ${rule}`,
    failureTitle: isAboutMemory(advice)
      ? `A live member is running out of memory (${rule})`
      : `The live cluster has a problem (${rule})`,
    category: isAboutMemory(advice) ? 'resources' : 'outage',
    evidence: {},
  });
  return decided(check, {}, { observed: textOf(advice) });
}

/** `outcome` is the advice, or the reason why there is none. */
export function adviceContentOf(outcome: StoreAdvice | string): Content {
  const title = 'advise';
  if (typeof outcome === 'string')
    return { title, properties: [decided(observed, {}, false, outcome)], notes: [] };
  const all = sharedAdvice(outcome);
  const failures = all.filter((advice) => failsNight(advice, outcome));
  const warnings = all.filter((advice) => !failures.includes(advice) && !advice.known);
  // Members with the same problem at two levels have one check, which gives the worse figures.
  const distinct = failures.filter(
    (one, i) => failures.findIndex(({ rule }) => rule === one.rule) === i,
  );
  return {
    title,
    properties: [
      // Without a conclusive check, a cluster that was read in part would count as not read at all.
      ...(outcome.notSeen === undefined ? [] : [decided(responds, {}, false)]),
      decided(observed, {}, false, outcome.notSeen),
      ...distinct.map(failureOf),
    ],
    notes: warnings.map((advice) => `Warning (${advice.rule}): ${textOf(advice)}.`),
  };
}

export function adviceRunOf(outcome: StoreAdvice | string, origin: Origin): RunReport {
  return runOf('live cluster', adviceContentOf(outcome), origin);
}

/** Without this run, the night would be judged by its other steps alone. */
export function gapRunOf(gaps: readonly Gap[], options: Origin['options']): RunReport {
  const properties = gaps.map(({ title, reason }, i) =>
    inconclusive({ id: `step-${i + 1}`, title: `The night completes ${title}` }, {}, reason),
  );
  const content = { title: listed(gaps.map(({ title }) => title)), properties, notes: [] };
  const invocation = { name: 'nightly', operands: [], options: [] };
  return runOf('job', content, { startedAt: new Date(), invocation, options });
}
