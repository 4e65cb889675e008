/** Formats findings. The terminal, Markdown, chat and HTML outputs all use these texts. */
import { placeOf } from '../result/checkNames';
import { capitalized, counted } from '../../src/base/helpers/words';
import {
  notRunSentences,
  overallVerdict,
  reportHeadline,
  type PropertyResult,
  type RunReport,
  type Script,
} from '../result/runReport';
import {
  baselineHeadline,
  changeCounts,
  describeAbsorbed,
  describeTrial,
  type Changes,
} from '../result/changeText';
import type { RootCause } from '../verdict/diagnose';
import { upstreamDetails, type TestedStore } from '../defects/upstream';
import { upgradeSentence, upgradeAdviceFor } from '../verdict/upstreamUpgrades';
import { describeVulnerability, publicTitle } from '../verdict/vulnerability';

/** Returns the one-line headline of a finding. */
export function causeTitle(cause: RootCause): string {
  const { crashTitle: title = cause.title, target, upstream, knownDefect, vulnerability } = cause;
  const match = knownDefect ?? (upstream?.condition === undefined ? upstream : undefined);
  const issue = match === undefined ? '' : ` (${match.id})`;
  const intent = match?.isIntended ? ' (documented or intended)' : '';
  const note = vulnerability === undefined ? intent : ' (possible vulnerability)';
  return `${target === undefined ? '' : `${target}: `}${title}${issue}${note}`;
}

/** Returns a sentence for each target on which an upgrade fixes some of the findings. */
export function upgradeLines(causes: readonly RootCause[], target: TestedStore): readonly string[] {
  return upgradeAdviceFor(causes, target).map(upgradeSentence);
}

/** Describes where and when the finding was observed, and how many failed checks it explains. */
function describeOccurrence({ places, when, properties, symptoms }: RootCause): string {
  // The checks named `baseline/...` fail on the target, so "in baseline" would read as an old bug.
  const [firstPlace, ...otherPlaces] = places.map((place) =>
    place === 'baseline' ? 'the comparison of the builds' : place,
  );
  const count = properties.length + symptoms.length;
  const row = symptoms.find((one) => placeOf(one) === 'api')?.finding?.row;
  return [
    [firstPlace, when].filter(Boolean).join(' '),
    otherPlaces.length > 0 && `also in ${otherPlaces.join(', ')}`,
    row && `the table shows it in the row "${row}"`,
    count > 1 && `explains ${count} failed checks`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** Returns the failed check with the best script: one that worked, or else any. */
export function scripted({ properties, witness }: RootCause): PropertyResult {
  const having = (test: (script: Script) => unknown): PropertyResult | undefined =>
    properties.find(({ counterexample }) => test(counterexample?.script ?? {}));
  return (
    having(({ text, run }) => text && run?.outcome === 'reproduced') ??
    having(({ run }) => run) ??
    having(({ text }) => text) ??
    witness
  );
}

export function describeScript({ text, run, control, whyNone, whyNoControl }: Script = {}): string {
  if (text === undefined)
    return whyNone ? `none, because ${whyNone}` : 'none for this kind of test';
  if (control)
    return `reproduced the defect without raft-crucible, and passed on the ${control.store}`;
  if (run === undefined) return 'was written, but not run';
  if (run.outcome !== 'reproduced') return 'ran once, but did not show the defect';
  const reason = whyNoControl ? `, because ${whyNoControl}` : '';
  return `failed on this build, but had no control${reason}`;
}

export type Detail = readonly [
  label:
    | 'observed'
    | 'effect'
    | 'where'
    | 'trigger'
    | 'defect'
    | 'upstream'
    | 'issue'
    | 'remedy'
    | 'security'
    | 'known'
    | 'absorbed'
    | 'baseline',
  text: string,
];

/** Returns the links of a finding whose check has established the cause. */
export function explanationDetails({ finding }: RootCause): Readonly<Record<string, string>> {
  if (finding.explanation === undefined) return {};
  const { issueUrl, remedy, remedyUrl } = finding.explanation;
  return { issue: issueUrl, remedy: `${remedy} (${remedyUrl})` };
}

export function findingDetails(cause: RootCause): readonly Detail[] {
  const {
    seen,
    effect,
    upstream,
    knownDefect,
    vulnerability,
    known,
    witness: { trial, expiry },
  } = cause;
  const details = {
    baseline: trial?.outcome === 'regression' && describeTrial(trial),
    observed: seen,
    effect,
    where: describeOccurrence(cause),
    trigger: cause.triggerText,
    defect: knownDefect && `${knownDefect.id}: ${knownDefect.title}; ${knownDefect.versions}`,
    upstream: upstream && `${upstream.id}, ${upstreamDetails(upstream)}`,
    ...explanationDetails(cause),
    security: vulnerability && describeVulnerability(vulnerability),
    known: known ?? expiry,
    absorbed: describeAbsorbed(cause.properties),
  };
  return Object.entries(details).flatMap(([label, text]) =>
    text ? [[label, text] as Detail] : [],
  );
}

/** Returns a sentence for each entry of known.yaml that would have accepted a failure. */
export function expiryLines(results: readonly PropertyResult[]): readonly string[] {
  return [...new Set(results.flatMap(({ expiry }) => (expiry ? capitalized(expiry) : [])))];
}

type Summarized = Pick<RunReport, 'properties' | 'caveat'> & Changes;

/** Returns the verdict with counts: `2 findings: 39 of 78 checks failed`. */
export function verdictSummary(report: Summarized, causes: readonly RootCause[]): string {
  const compared = baselineHeadline(report);
  if (compared !== undefined) {
    const isOpen = overallVerdict(report.properties) === 'unknown';
    const old = causes.filter(
      ({ known, witness: { trial } }) => !known && trial && trial.outcome !== 'regression',
    );
    const start = old.length > 0 ? `${counted(old.length, 'unaccepted finding')}; ` : '';
    const parts = [`${isOpen ? 'inconclusive: ' : start}${compared}`, report.caveat].filter(
      Boolean,
    );
    return [capitalized(parts.join(', ')), ...notRunSentences(report.properties)].join('. ');
  }
  const count = causes.filter(({ known }) => known === undefined).length;
  // Omit the headline's own count of findings, since the count is added below.
  const verdict = reportHeadline(report, false);
  const plans = changeCounts(report).join(', ');
  const summary = count === 0 ? verdict : `${counted(count, 'finding')}: ${verdict}`;
  return plans === '' ? summary : `${summary}. Of the plans of accepted findings, ${plans}`;
}

/** Returns the title of the most severe new finding, or else the verdict with counts. */
export function reportTitle(report: Summarized, causes: readonly RootCause[]): string {
  const mostSevere = causes.find(({ known }) => known === undefined);
  if (mostSevere === undefined) return verdictSummary(report, causes);
  const isRegression = mostSevere.witness.trial?.outcome === 'regression';
  return `${isRegression ? 'Regression: ' : ''}${causeTitle(mostSevere)}`;
}

/** Converts a finding for result.json, replacing its check results with their ids. */
export function causeRecord(cause: RootCause): object {
  const { witness, properties, symptoms, crashTitle = cause.title, ...rest } = cause;
  return {
    ...rest,
    title: crashTitle,
    entry: undefined,
    witness: witness.id,
    properties: properties.map(({ id }) => id),
    symptoms: symptoms.map(({ id }) => id),
  };
}

// Summaries for CI and chat are shared, so they hide requests that may exploit a vulnerability.

const REDACTION_NOTICE =
  'The details are omitted from this summary. See index.html or result.json.';

function redactResult({ counterexample: _, ...rest }: PropertyResult): PropertyResult {
  return { ...rest, reason: REDACTION_NOTICE };
}

/** Returns the finding without a request in its title, or the details of a vulnerability. */
export function redactCause({ crashTitle: _, ...cause }: RootCause): RootCause {
  if (cause.vulnerability === undefined) return cause;
  const { witness } = cause;
  return {
    ...cause,
    title: publicTitle(witness),
    seen: REDACTION_NOTICE,
    witness: redactResult(witness),
  };
}

/** Returns the redacted results. They are for display only and must not be diagnosed again. */
export function redactResults(
  { properties }: Pick<RunReport, 'properties'>,
  causes: readonly RootCause[],
): readonly PropertyResult[] {
  const marked = causes.filter(({ vulnerability }) => vulnerability !== undefined);
  const hidden = new Set(marked.flatMap((cause) => [...cause.properties, ...cause.symptoms]));
  return properties.map((result) => (hidden.has(result) ? redactResult(result) : result));
}
