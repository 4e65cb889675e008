import type { PropertyResult } from '../result/runReport';
import { nextCommandLines, type RunFiles } from './nextCommands';
import { legacyFailure, reportWith } from '../verdict/testing';

const invocation = { name: 'verify', operands: [], options: [{ flag: '--quick' }] };
const passed: PropertyResult = { id: 'a', title: 'a', verdict: 'ok', evidence: {} };

function commandsAfter(results: readonly PropertyResult[], known?: RunFiles['known'], fields = {}) {
  const report = { ...reportWith(...results), invocation, ...fields };
  const lines = nextCommandLines(report, { directory: 'my run', known });
  return lines.filter((line) => line.startsWith(' ')).map((line) => line.trim());
}

it('after a finding, the commands show it, reproduce it and accept it', () => {
  expect(commandsAfter([legacyFailure('kill/agree', 'it broke')])).toEqual([
    "npx crucible report 'my run' --rows",
    'npx crucible verify --quick --only kill',
    "npx crucible report 'my run' --known known.yaml --update-known --show",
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
