/** The known.yaml files that earlier versions wrote for an etcd release still name its defects. */
import { readFileSync } from 'node:fs';

import { formerSignatureOf } from '../../chaos/stage/checks/crash';
import { kinds } from '../../chaos/plans/format/kinds';
import { situations } from '../../chaos/suites/fixed';
import type { Defect } from '../../chaos/plans/triage/defects';
import { findingOfDefect } from '../../chaos/plans/search/results';
import { parseKnownFailures } from '../../reports';
import { issueWithId } from '../../reports/defects/upstream';
import { affects } from '../../reports/defects/upstreamIssue';
import { unmatchableNotes } from '../../reports/verdict/known/knownNotes';
import { storedBy, versionsWith } from './testing/versions';

/** Whether a finding of a run on this etcd release can have this name. */
function isReportable(name: string, release = '3.5.0'): boolean {
  const [, inFunction, line] = /^crash:(.+)@(.+)$/.exec(name) ?? [];
  if (inFunction !== undefined && line !== undefined) {
    const crash = { process: 'm1', exit: 'exit code 2', isPanic: true, function: inFunction, line };
    return formerSignatureOf(crash) === name;
  }
  if (name.startsWith('explore:')) {
    const failure = { kind: kinds.tokens, symptom: 'no-valid-token', actual: '', expected: '' };
    const plan = { cluster: { members: 1 }, steps: [] };
    const defect = { plan, failure, used: new Set(), replays: { runs: 5, failures: 0 } };
    return findingOfDefect(defect as unknown as Defect).signature === name;
  }
  const issue = issueWithId(name);
  if (issue === undefined) return situations.some((situation) => situation.name === name);
  return affects(issue, release) && issue.checks.length + (issue.panics?.length ?? 0) > 0;
}

describe.each(['3.5.0', '3.7.5'])('every entry for etcd %s', (release) => {
  const file = `known-etcd-${release}.yaml`;

  it.each(versionsWith(file))('can still match a finding: %s', (version) => {
    const known = parseKnownFailures(readFileSync(storedBy(version, file), 'utf8'));
    expect(known.length).toBeGreaterThan(15);
    expect(known.filter(({ finding }) => !isReportable(finding!, release))).toEqual([]);
    expect(unmatchableNotes(known)).toEqual([]);
  });
});

it.each([
  ['704baa3e', 36],
  ['906cbd41', 37],
  ['e337b1ab', 11],
  ['026c7f35', 8],
])('the known.yaml of %s keeps its %i entries', (version, count) => {
  const known = parseKnownFailures(readFileSync(storedBy(version, 'known.yaml'), 'utf8'));
  expect(known).toHaveLength(count);
  expect(unmatchableNotes(known)).toEqual([]);
});

it('the known.yaml of b03218d3 keeps the sizes and the allocations that it accepts', () => {
  const known = parseKnownFailures(readFileSync(storedBy('b03218d3', 'known.yaml'), 'utf8'));
  expect(known.map(({ size, allocations }) => [size, allocations?.length])).toEqual([
    [{ bytesPerWrittenByte: 2 }, undefined],
    [{ bytes: 2_300, goroutines: 1, objects: 20 }, 13],
    [{ bytes: 390, objects: 6.5 }, 7],
    [{ bytes: 430, objects: 8 }, 5],
    [undefined, undefined],
  ]);
});

it.each(['etcd-io/etcd#1', 'etcd-io/etcd#22376', 'a-renamed-situation'])(
  'a name that no finding on etcd 3.5.0 has is detected: %s',
  (name) => expect(isReportable(name)).toBe(false),
);
