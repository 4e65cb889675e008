/** Failed runs and known.yaml files that earlier versions stored keep their meaning. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

import { causeRecord, diagnose, parseKnownFailures, decide } from '../../reports';
import { parseResultJson } from '../../reports/result/resultFile';
import { storedBy, versionsWith } from './testing/versions';

function failedRunsOf(version: string) {
  const text = gunzipSync(readFileSync(storedBy(version, 'failed.json.gz'))).toString();
  const runs = JSON.parse(text) as Record<string, { causes: Record<string, unknown>[] }>;
  return Object.entries(runs).map(([store, stored]) => {
    const report = parseResultJson(JSON.stringify(stored), new Map());
    return { version, store, report, causes: stored.causes };
  });
}

/** A stored command still works, but reports now select the same test with `--only` alone. */
function withOneSelector(command: string): string {
  return command
    .replace(/situations --situation (\S+) --situation-seconds \d+/, '$1')
    .replace(/workloads --workload /, '');
}

it.each(versionsWith('failed.json.gz').flatMap(failedRunsOf))(
  'a stored failed run keeps its findings: $store, stored by $version',
  ({ report, causes }) => {
    expect(causes.length).toBeGreaterThan(1);
    const records = diagnose(report).map(causeRecord) as typeof causes;
    expect(records.map(({ harm }) => harm)).toEqual(causes.map(({ harm }) => harm));
    // Outages may change places, because a crash that recurs on restart now ranks first.
    const inStableOrder = (all: typeof causes) => [
      ...all.filter(({ harm }) => harm !== 'outage'),
      ...all
        .filter(({ harm }) => harm === 'outage')
        .sort((a, b) => String(a.witness).localeCompare(String(b.witness))),
    ];
    expect(inStableOrder(records)).toMatchObject(
      inStableOrder(causes).map(({ key, harm, witness, properties, again }) => {
        return { key, harm, witness, properties, again: withOneSelector(again as string) };
      }),
    );
  },
);

it('the known.yaml of be58449 still covers its run', () => {
  const version = 'be58449';
  const known = parseKnownFailures(readFileSync(storedBy(version, 'known.yaml'), 'utf8'));
  const { report } = failedRunsOf(version)[0]!;
  const properties = report.properties.map(({ known: _, ...result }) => result);
  const findings = diagnose(decide({ ...report, properties }, known, '2000-01-01'));
  expect(findings.filter((finding) => finding.known === undefined)).toEqual([]);
});
