import type { PropertyResult } from '../runReport';
import { nextCommandLines } from './nextCommands';
import { legacyFailure, reportWith } from './testing';

const invocation = { name: 'verify', operands: [], options: [{ flag: '--quick' }] };
const passed: PropertyResult = { id: 'a', title: 'a', verdict: 'ok', evidence: {} };

function commandsAfter(results: readonly PropertyResult[], knownFile?: string, fields = {}) {
  const report = { ...reportWith(...results), invocation, ...fields };
  const lines = nextCommandLines(report, { directory: 'my run', knownFile });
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
  expect(commandsAfter([passed, known], 'ours.yaml').at(-1)).toBe(
    'npx crucible verify --quick --known ours.yaml',
  );
});

it('after a quick pass, the command runs all tests', () => {
  expect(commandsAfter([passed])).toEqual(['npx crucible verify']);
});

it('the findings of an interrupted run are not offered for acceptance', () => {
  const commands = commandsAfter([legacyFailure('a', 'x')], undefined, { isInterrupted: true });
  expect(commands.join()).not.toContain('--update-known');
});
