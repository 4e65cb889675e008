/** The chat message of a night: its headline, what is new, what has changed, and the work done. */
import type { Finding } from '../../models/check';
import { escapeChat } from '../../src/basics/escapes';
import { sum } from '../../src/basics/lists';
import { counted, listed } from '../../src/basics/words';
import { targetText } from '../checkNames';
import { causeTitle, expiryLines, redactCause } from '../diagnosis/findingText';
import { isRegression, nightlyFindings, type NightlyFinding } from './findings';
import { environmentChanges, nightHeadline } from './headline';
import type { Nights } from './nights';
import type { StoredRun } from './storedRuns';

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

/** Only a shrunk plan shows that a fault was needed. */
function describeFaults({ neededFaults, fault }: Finding): string {
  if (neededFaults === undefined) return fault ? `; seen after ${fault.name}` : '';
  return neededFaults.length === 0 ? '; needs no fault' : `; needs: ${listed(neededFaults)}`;
}

function findingLine(finding: NightlyFinding): string {
  const { title, cause } = finding;
  if (cause === undefined) return title;
  const isOld = cause.witness.trial?.outcome === 'both';
  const label = isRegression(finding) ? 'regression: ' : isOld ? 'old, first seen tonight: ' : '';
  return label + causeTitle(redactCause(cause)) + describeFaults(cause.finding);
}

function buildLines({ baseline, target }: StoredRun): readonly string[] {
  const changes = baseline?.sinceAccepted;
  if (changes === undefined) return [];
  if (changes.length === 0) return ['The build and its flags are the accepted ones.'];
  const old = baseline!.target;
  const version = old.version === target.version ? [] : [`${targetText(old)} → ${target.version}`];
  return [`Changed since the accepted build: ${[...version, ...changes].join('; ')}`];
}

function caseCountOf({ properties }: StoredRun): number {
  return Math.max(0, ...properties.map(({ evidence }) => evidence.counts?.['cases'] ?? 0));
}

export function messageOf(all: Nights): string {
  const { sentence, details } = nightHeadline(all);
  const { runs = [] } = all.nights.at(-1) ?? {};
  const firstSeen = nightlyFindings(all, 'known').filter(({ tracks }) =>
    tracks.every(
      ({ isFirstSighting, property }) => isFirstSighting && property.trial?.outcome === 'both',
    ),
  );
  const findings = [
    ...[...nightlyFindings(all, 'new'), ...firstSeen].map(findingLine),
    ...all.targets.flatMap(({ fixed }) => fixed.map(({ title }) => `fixed: ${title}`)),
  ];
  const rest = findings.splice(FINDINGS_MAX);
  if (rest.length > 0) findings.push(`and ${rest.length} more`);
  const caseCount = sum(runs.map(caseCountOf));
  const lines = [
    `${subjectOf(runs)}: ${sentence}`,
    ...findings.map((text) => `• ${text}`),
    ...expiryLines(runs.flatMap(({ properties }) => properties)),
    ...details,
    ...new Set(runs.flatMap(buildLines)),
    ...environmentChanges(all).map((change) => `Changed since the night before: ${change}`),
    ...(caseCount > 0 ? [`Ran ${counted(caseCount, 'generated case')}.`] : []),
  ];
  return lines.map(escapeChat).join('\n');
}
