/** The diagnosis never parses message text: with every message set to "x", findings are equal. */
import fc from 'fast-check';

import type * as Rule from '../../models/rules/rule';
import { diagnose, parseKnownFailures, decide, type PropertyResult } from '../../reports';
import { sampleReport } from '../../reports/result/testing';
import { trials } from './accuracy';
import { resultsOf } from './recordedRuns';

let mockIsMute = false;

// Mock where rules build their text: `ruleResult` for results, `opName` for operations.
jest.mock('../../models/rules/rule', () => {
  const actual = jest.requireActual<typeof Rule>('../../models/rules/rule');
  const ruleResult: typeof actual.ruleResult = (rule, examined, found, emptyReason) =>
    mockIsMute
      ? actual.ruleResult(
          { ...rule, promise: 'x' },
          examined,
          [found].flat().map((one) => one && { ...one, message: 'x', lines: ['x'] }),
          'x',
        )
      : actual.ruleResult(rule, examined, found, emptyReason);
  const opName: typeof actual.opName = (operation) => (mockIsMute ? 'x' : actual.opName(operation));
  return { ...actual, ruleResult, opName };
});

const messageFields = new Set(
  'title plainTitle reason summary observed effect text actual expected message lines'.split(' '),
);

/** Replaces every message by "x", except the reason of a crash, which is the store's own text. */
function blankMessages(results: readonly PropertyResult[]): readonly PropertyResult[] {
  return JSON.parse(JSON.stringify(results), function (this: object, name, value: unknown) {
    if (!messageFields.has(name) || 'exit' in this) return value;
    return Array.isArray(value) ? value.map(() => 'x') : 'x';
  }) as readonly PropertyResult[];
}

function findingsIn(properties: readonly PropertyResult[]) {
  const target = { name: 'etcd', how: '', version: '3.4.23', memberCount: 3 };
  const report = { ...sampleReport(), target, properties };
  const causes = diagnose(report);
  const known = parseKnownFailures(causes[0]!.knownYaml.join('\n'));
  return {
    causes: causes.map((cause) => [
      [cause.key, cause.signature, cause.harm, cause.when, cause.upstream, cause.trigger],
      [cause.again, cause.finding.step?.operationId, cause.finding.counts],
      [cause.properties, cause.symptoms].map((results) => results.map(({ id }) => id)),
    ]),
    known: decide(report, known, '2000-01-01').properties.map((one) => one.known !== undefined),
  };
}

it('root cause analysis gives the same findings when all messages are replaced by "x"', () => {
  const property = fc.property(trials(2), ({ run }) => {
    mockIsMute = false;
    const original = resultsOf(run);
    mockIsMute = true;
    const blanked = blankMessages(resultsOf(run));
    expect(JSON.stringify(blanked)).not.toMatch(/by process|came after/);
    expect(findingsIn(blanked)).toEqual(findingsIn(original));
  });
  fc.assert(property, { numRuns: 30, endOnFailure: true });
});
