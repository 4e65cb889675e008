/** The chat message of a night: its headline, what is new, what has changed, and what to do. */
import { escapeChat } from '../../src/base/helpers/escapes';
import { firstResult, partition, sum } from '../../src/base/helpers/lists';
import { counted, listed } from '../../src/base/helpers/words';
import { targetText } from '../result/checkNames';
import { causeTitle, expiryLines, redactCause } from '../write/findingText';
import { isOfOwnData } from '../result/drills';
import { excuseReasons } from '../result/excuses';
import { describeChange } from './builds';
import {
  excuseOf,
  isOfBuild,
  isOfDrill,
  isRegression,
  nightlyFindings,
  type NightlyFinding,
} from './findings';
import { environmentChanges, incompletenessOf, nightHeadline, nightVerdict } from './headline';
import type { Nights } from './nights';
import { ownDataLines } from './ownData';
import type { StoredRun } from '../result/storedRuns';

/** Maximum number of findings in the message; the page lists all. */
const FINDINGS_MAX = 5;

/** Says what was tested, so that a finding is not mistaken for an outage of the named cluster. */
function subjectOf(runs: readonly StoredRun[]): string {
  // Several clusters may report to one chat channel.
  const names = [...new Set(runs.flatMap(({ target }) => target.clusterName ?? []))].join(', ');
  if (runs.some(({ target }) => target.name === 'endpoints'))
    return names === '' ? 'Nightly test' : `Nightly test of ${names}`;
  return `Nightly test of a temporary cluster${names && `, not of ${names} itself`}`;
}

/** Puts the operator's own data first. The findings of a build then get their subject later. */
function openingLines(all: Nights, sentence: string): readonly string[] {
  const { runs = [] } = all.nights.at(-1) ?? {};
  const [ofBuild, ofOwnData] = partition(nightlyFindings(all, 'new'), isOfBuild);
  const fixes = all.targets.flatMap(({ fixed }) => fixed.map(({ title }) => `fixed: ${title}`));
  const bullets = (lines: readonly string[]) => capped(lines).map((text) => `• ${text}`);
  const ofTests = [...bullets(ofBuild.map(findingLine)), ...bullets(fixes)];
  if (!runs.some(isOfOwnData) && incompletenessOf(all) === undefined)
    return [`${subjectOf(runs)}: ${sentence}`, ...ofTests];
  return [
    sentence,
    ...bullets(ofOwnData.map(findingLine)),
    ...ownDataLines(all),
    ...(ofTests.length === 0 ? [] : [`${subjectOf(runs)}:`, ...ofTests]),
  ];
}

/** Only a shrunk plan shows that a fault was needed. */
function describeFaults({ tracks, parts }: NightlyFinding): string {
  const findings = tracks.flatMap(({ property }) => property.finding ?? []);
  const neededFaults = firstResult(findings, (finding) => finding.neededFaults);
  if (neededFaults === undefined) {
    const fault = firstResult(findings, (finding) => finding.fault);
    if (fault !== undefined) return `; seen after ${fault.name}`;
    return parts.length > 0 ? `; seen in ${listed(parts, 3)}` : '';
  }
  return neededFaults.length === 0 ? '; needs no fault' : `; needs: ${listed(neededFaults)}`;
}

function findingLine(finding: NightlyFinding): string {
  if (finding.cause === undefined) return finding.title;
  const cause = redactCause(finding.cause);
  if (!isOfBuild(finding)) return `${causeTitle(cause)}: ${cause.seen}`;
  const text = causeTitle(cause) + describeFaults(finding);
  if (isRegression(finding)) return `regression: ${text}`;
  const excuse = excuseOf(finding);
  if (excuse) return `${text}; ${excuseReasons[excuse]}`;
  return cause.witness.trial?.outcome === 'both' ? `${text}; the previous build has it too` : text;
}

function buildLines({ baseline, target }: StoredRun): readonly string[] {
  const changes = baseline?.sinceAccepted?.map(describeChange);
  if (changes === undefined) return [];
  if (changes.length === 0) return ['There is no other build to compare with.'];
  const old = baseline!.target;
  const version = old.version === target.version ? [] : [`${targetText(old)} → ${target.version}`];
  return [`Changed since the previous build: ${[...version, ...changes].join('; ')}`];
}

function nextSteps(all: Nights, acceptCommand: string | undefined): readonly string[] {
  const failing = nightlyFindings(all, 'new').filter((finding) => !excuseOf(finding));
  const ofBuild = failing.filter(isOfBuild);
  const accept = acceptCommand ? `; to accept them, run ${acceptCommand}` : '';
  const steps = [
    failing.some(isOfDrill) && 'correct what the drill has found, and run it on a new backup',
    failing.some((one) => !isOfBuild(one) && !isOfDrill(one)) &&
      'apply a remedy to the live cluster; "crucible advise" has the details',
    ofBuild.some(isRegression) &&
      'keep this change out of production, correct it, and run the job again',
    ofBuild.length > 0 && `read the findings in the report${accept}`,
    nightVerdict(all, true) === 'unknown' &&
      'correct the reason above, or give the job more minutes if it ran out of time',
  ];
  return steps.flatMap((step) => (step ? `To do: ${step}` : []));
}

function caseCountOf({ properties }: StoredRun): number {
  return Math.max(0, ...properties.map(({ evidence }) => evidence.counts?.['cases'] ?? 0));
}

function capped(lines: readonly string[]): readonly string[] {
  const restCount = lines.length - FINDINGS_MAX;
  return restCount > 0 ? [...lines.slice(0, FINDINGS_MAX), `and ${restCount} more`] : lines;
}

export function messageOf(all: Nights, acceptCommand?: string): string {
  const { sentence, details } = nightHeadline(all);
  const { runs = [] } = all.nights.at(-1) ?? {};
  const caseCount = sum(runs.map(caseCountOf));
  const lines = [
    ...openingLines(all, sentence),
    ...expiryLines(runs.flatMap(({ properties }) => properties)),
    ...details,
    ...new Set(runs.flatMap(buildLines)),
    ...environmentChanges(all).map((change) => `Changed since the night before: ${change}`),
    ...(caseCount > 0 ? [`Ran ${counted(caseCount, 'generated test')}.`] : []),
    ...nextSteps(all, acceptCommand),
  ];
  return lines.map(escapeChat).join('\n');
}
