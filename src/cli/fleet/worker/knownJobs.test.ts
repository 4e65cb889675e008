/** The fleet applies the bounds of known.yaml as a run does, and lets no guess excuse a failure. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf, type Finding } from '../../../../models';
import { parseKnownFailures, writeReports } from '../../../../reports';
import { overallVerdict } from '../../../../reports/result/runReport';
import { decide } from '../../../../reports/verdict/decide';
import { legacyFailure, reportWith } from '../../../../reports/verdict/testing';
import { groupFailures } from '../failures';
import { markKnownGroups } from '../knownGroups';
import { readOutcome } from './readOutcome';

const TODAY = '2027-01-08';
const OWN = 'reason: ours, until: 2027-02-01';

let directory: string;
beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'crucible-known-job-'))));
afterEach(() => rmSync(directory, { recursive: true }));

const leak = (signature: string, bytes: number) =>
  findingOf(findingKinds.leak, { observed: 'it grows', signature, size: { bytes } });
const loss = (signature: string, explainedBy?: string): Finding => ({
  ...findingOf(findingKinds.lost, { observed: 'a key is gone', signature }),
  ...(explainedBy && { explainedBy }),
});

const BOUNDED = `- { finding: a, ${OWN}, size: { bytes: 400 } }`;

it.each([
  ['a leak within its size', BOUNDED, [leak('a', 800)], true],
  ['a leak that has grown', BOUNDED, [leak('a', 4_000)], false],
  ['a finding that is only guessed to have its cause', '[a]', [loss('a'), loss('b', 'a')], false],
  ['two linked findings that are both listed', '[a, b]', [loss('a'), loss('b', 'a')], true],
])('the fleet and a run agree on %s', async (_, text, findings, isAccepted) => {
  const known = parseKnownFailures(text);
  const run = reportWith(...findings.map((finding, i) => legacyFailure(`c${i}`, '', { finding })));
  mkdirSync(join(directory, TODAY));
  writeReports(run, join(directory, TODAY));

  const job = { build: 'b', kind: 'verify', from: 1, minutes: 5 } as const;
  const result = { code: 1, killedBy: null, seconds: 1, lines: [], stderr: '' };
  const outcome = await readOutcome(job, result, directory);
  const origin = { job: 'j', worker: 'w', host: 'h', at: TODAY, seconds: 1 };
  const groups = markKnownGroups(groupFailures([{ ...job, ...origin, ...outcome }]), known, TODAY);

  expect(overallVerdict(decide(run, known, TODAY).properties) === 'ok').toBe(isAccepted);
  expect(groups.length).toBeGreaterThan(0);
  expect(groups.every((group) => group.known !== undefined)).toBe(isAccepted);
});
