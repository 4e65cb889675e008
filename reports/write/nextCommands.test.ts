import { findingKinds, findingOf } from '../../models';
import type { PropertyResult } from '../result/runReport';
import { nextCommandLines, type RunFiles } from './nextCommands';
import { legacyFailure, reportWith } from '../verdict/testing';

const invocation = { name: 'verify', operands: [], options: [{ flag: '--quick' }] };
const passed: PropertyResult = { id: 'a', title: 'a', verdict: 'ok', evidence: {} };

function commandsAfter(results: readonly PropertyResult[], known?: RunFiles['known'], fields = {}) {
  const report = { ...reportWith(...results), invocation, ...fields };
  const lines = nextCommandLines(report, { directory: 'my run', known });
  return lines.filter((line) => !line.startsWith('#'));
}

it('after a finding, the commands show it, accept it and reproduce it', () => {
  expect(commandsAfter([legacyFailure('kill/agree', 'it broke')])).toEqual([
    "npx crucible report 'my run' --rows",
    "npx crucible report 'my run' --known known.yaml --update-known --show",
    'npx crucible verify --quick --only kill',
  ]);
});

it('after an acceptance, the command runs the tests again with that file', () => {
  const known = legacyFailure('kill/agree', 'it broke', { known: 'later' });
  expect(commandsAfter([passed, known], { path: 'ours.yaml', isUpdated: true }).at(-1)).toBe(
    'npx crucible verify --quick --known ours.yaml',
  );
});

it('after a quick pass, the command runs all tests', () => {
  expect(commandsAfter([passed])).toEqual(['npx crucible verify']);
  expect(commandsAfter([passed], { path: 'k.yaml', isUpdated: false })).toEqual([
    'npx crucible verify --known k.yaml',
  ]);
});

it('the findings of an interrupted run are not offered for acceptance', () => {
  const commands = commandsAfter([legacyFailure('a', 'x')], undefined, { isInterrupted: true });
  expect(commands.join()).not.toContain('--update-known');
});

it('a plan is replayed from its bug report, with a comment if that continues to shrink it', () => {
  const details = { planFile: '/runs/1/plan-3.json', plan: '{}' };
  const finding = {
    ...findingOf(findingKinds.stale, { observed: 'x' }),
    ...details,
    isUnfinished: true,
  } as const;
  const report = { ...reportWith(legacyFailure('explore/a', 'x', { finding })), invocation };
  expect(nextCommandLines(report, { directory: 'latest' }).slice(-2)).toEqual([
    '# Reproduce finding 1, and continue to shrink its plan',
    'npx crucible replay latest/findings/1/plan.json',
  ]);
});
