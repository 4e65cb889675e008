/** Masks words of stored results as if they were secrets. No decision of a report may change. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import fc from 'fast-check';

import { storedBy } from '../../properties/stored/testing/versions';
import type * as Secrets from '../../src/base/runtime/secrets';
import { targetLabel } from '../result/checkNames';
import { diagnose } from '../verdict/diagnose';
import type * as Masking from '../result/maskedResult';
import { parseResultJson } from '../result/resultFile';
import { overallVerdict, type RunReport } from '../result/runReport';
import { plansOfRun } from '../verdict/known/storedPlans';
import { wordsIn } from '../result/testing';

function maskingOf(values: readonly string[]): typeof Masking {
  jest.resetModules();
  jest.requireActual<typeof Secrets>('../../src/base/runtime/secrets').noteVariables({ ...values });
  return jest.requireActual('../result/maskedResult');
}

function decisionsOf(run: RunReport) {
  const causes = diagnose(run).map(({ key, signature, harm, trigger, knownYaml, properties }) => {
    return { key, signature, harm, trigger, knownYaml, ids: properties.map(({ id }) => id) };
  });
  const verdict = overallVerdict(run.properties);
  return { verdict, causes, plans: plansOfRun(run), label: targetLabel(run.target) };
}

const stored = gunzipSync(readFileSync(storedBy('be58449', 'failed.json.gz'))).toString();
const runs = Object.entries(JSON.parse(stored) as Record<string, object>).map(([store, result]) => {
  return { store, run: parseResultJson(JSON.stringify(result), new Map()) };
});

it.each(runs)('words from a run on $store change none of its decisions', ({ run }) => {
  // `crashFinding` keeps what a panic message decides, but these results were stored without that.
  const panics = run.properties.map(({ finding }) => finding?.crash?.reason ?? '').join('\n');
  const words = wordsIn(run).filter((word) => !panics.includes(word));
  const isUnchanged = fc.property(fc.shuffledSubarray(words, { minLength: 150 }), (values) => {
    const masked = maskingOf(values.slice(0, 150)).maskedResult(run);
    expect(masked).not.toEqual(run);
    expect(decisionsOf(masked)).toEqual(decisionsOf(run));
  });
  fc.assert(isUnchanged, { numRuns: 3, endOnFailure: true });
});

it('a line of a history keeps its names and keys, and loses the secrets in its values', () => {
  const { maskedHistoryLine } = maskingOf(['leaseGrant', 'raft-crucible', 'MadeUp1']);
  const meta = '{"meta":{"recorder":"raft-crucible"}}\n';
  expect(maskedHistoryLine(meta)).toBe(meta);
  const watch = '{"watch":[[1,"raft-crucible/a","MadeUp1"]]}\n';
  expect(maskedHistoryLine(watch)).toBe(watch.replace('MadeUp1', 'REDACTED'));
  const event = { f: 'leaseGrant', key: 'raft-crucible/a', value: 'MadeUp1', error: 'no MadeUp1' };
  const line = `${JSON.stringify(event)}\n`;
  expect(maskedHistoryLine(line)).toBe(line.replaceAll('MadeUp1', 'REDACTED'));
});
