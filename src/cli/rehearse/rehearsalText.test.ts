import type { RehearsalStep, RehearsalWarning } from '../../../chaos';
import { verdictOf, verdictText, type RehearsalOutcome } from './rehearsalText';

const cleanStep: RehearsalStep = { what: 'compared all', seconds: 1, differences: [] };
const lost: RehearsalStep = { ...cleanStep, differences: ['m1: lease 7 ended before its time'] };
const crashStep: RehearsalStep = {
  what: 'm1 does not start as 3.6.17',
  seconds: 1,
  failure: { reason: 'too many learner members', log: [], isLate: false },
};
const late: RehearsalStep = { ...crashStep, failure: { ...crashStep.failure!, isLate: true } };
const major: RehearsalWarning = { what: 'too old', remedy: 'go to 3.5.32 first', isDoubt: true };
const minorWarning: RehearsalWarning = { ...major, isDoubt: false };

it.each<[string, RehearsalOutcome]>([
  ['ok', { warnings: [], steps: [cleanStep] }],
  ['ok', { warnings: [minorWarning], steps: [cleanStep] }],
  ['unknown', { warnings: [major], steps: [cleanStep] }],
  ['unknown', { warnings: [], steps: [cleanStep, late] }],
  ['unknown', { warnings: [], steps: [cleanStep], stopped: 'a member did not tell its keys' }],
  ['fail', { warnings: [], steps: [cleanStep, crashStep] }],
  ['fail', { warnings: [major], steps: [lost, cleanStep] }],
  ['fail', { warnings: [], steps: [lost], stopped: 'a member did not tell its keys' }],
])('an upgrade rehearsal computes and prints the expected verdict: %s', (expected, outcome) => {
  const verdict = verdictOf(outcome);
  expect(verdict).toBe(expected);
  const text = verdictText(verdict, outcome);
  const words = { ok: /^PASSED: the upgrade preserved all data/, unknown: /^INCONCLUSIVE/ };
  expect(text).toMatch(verdict === 'fail' ? /FAILED: m1|LOST OR CHANGED/ : words[verdict]);
  if (verdict !== 'ok') expect(text).not.toContain('preserved all data');
});

it('an upgrade rehearsal passes despite a warning only if it had every data directory', () => {
  const warnings = [{ what: 'too old', remedy: 'a newer one first', isDoubt: true }];
  const verdictWith = (standIns: readonly string[]) =>
    verdictOf({ warnings, steps: [{ what: 'started', seconds: 1, standIns }] });
  expect([verdictWith([]), verdictWith(['m3'])]).toEqual(['ok', 'unknown']);
});

it('an inconclusive upgrade rehearsal prints what to do before the real upgrade', () => {
  const text = verdictText('unknown', { warnings: [major, minorWarning], steps: [cleanStep] });
  expect(text).toMatch(/Before the real upgrade: go to 3\.5\.32 first\n$/);
});
