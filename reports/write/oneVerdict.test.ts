/** Tests that the exit code, the page, JUnit and the chat message tell the same story. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { findingKinds, findingOf } from '../../models';
import { chatMessageOf, failed, inconclusive, passed, decide, writeNights, writeReports } from '..';
import type { PropertyResult } from '../result/runReport';
import { sampleReport } from '../result/testing';
import { writeJunit } from './junit';

const root = mkdtempSync(join(tmpdir(), 'crucible-verdict-'));
afterAll(() => rmSync(root, { recursive: true }));

const check = (id: string) => ({ id, title: id, evidence: {} });
const pass = passed(check('kill/durable'), {});
const loss = failed(check('explore/cases'), {}, findingOf(findingKinds.lost, { observed: 'gone' }));
const doubt = inconclusive(check('explore/cases-completed'), {}, 'only 3 cases had a verdict');
const reportOf = (...properties: PropertyResult[]) => ({ ...sampleReport(), properties });

it.each([
  [[pass, loss], 'ok'],
  [[pass, loss, doubt], 'unknown'],
  [[pass, doubt], 'unknown'],
])('the third of three equal nights has one verdict in every output: %#', (results, verdict) => {
  const folder = mkdtempSync(join(root, 'nights-'));
  for (const day of ['2026-12-01', '2026-12-02', '2026-12-03']) {
    mkdirSync(join(folder, day));
    writeReports({ ...reportOf(...results), startedAt: `${day}T02:00:00Z` }, join(folder, day));
  }
  const { newVerdict, paths, message } = writeNights(folder, { isOnlyNew: true })!;
  expect(newVerdict).toBe(verdict);
  expect(readFileSync(paths['index.html'], 'utf8')).toContain(`<header class="morning ${verdict}"`);
  expect(message.includes('inconclusive')).toBe(verdict === 'unknown');
});

it('JUnit has an error only if nothing was checked, since the exit code is 2', () => {
  const accepted = { ...loss, known: 'accepted' };
  expect(writeJunit(reportOf({ ...pass, verdict: 'skipped' }))).toContain('errors="1"');
  expect(writeJunit(reportOf(accepted))).toContain('errors="0"');
});

it('the chat message says that a failure is no longer accepted because its entry expired', () => {
  const known = [{ finding: 'lost', reason: 'we upgrade soon', until: '2026-12-30' }];
  const messageOn = (day: string) => chatMessageOf(decide(reportOf(pass, loss), known, day));
  expect(messageOn('2026-12-31')).toContain('expired after 2026-12-30');
  expect(messageOn('2026-12-30')).not.toContain('expired');
});
