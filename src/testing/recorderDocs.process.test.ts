/** Runs each example recorder in docs/recorders whose language is installed. */

import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkLinearizable, models, readHistory, type History } from '../index';

interface Language {
  readonly name: string;
  readonly file: string;
  readonly version: readonly [string, ...string[]];
  /** Commands to run in order, in the program's folder. */
  readonly commands: readonly (readonly [string, ...string[]])[];
  /** The example store's read expression, and a replacement that returns an unwritten value. */
  readonly read: string;
  readonly wrongRead: string;
}

const languages: readonly Language[] = [
  {
    name: 'python',
    file: 'recorder.py',
    version: ['python3', '--version'],
    commands: [['python3', 'recorder.py']],
    read: 'lambda: store.get("x")',
    wrongRead: 'lambda: -1',
  },
  {
    name: 'go',
    file: 'recorder.go',
    version: ['go', 'version'],
    commands: [['go', 'run', 'recorder.go']],
    read: 'return value, nil',
    wrongRead: 'return []any{value}, nil',
  },
  {
    name: 'rust',
    file: 'recorder.rs',
    version: ['rustc', '--version'],
    commands: [['rustc', 'recorder.rs'], ['./recorder']],
    read: 'Ok(store.lock().unwrap().clone())',
    wrongRead: 'Ok("-1".into())',
  },
];

const DIRECTORY = mkdtempSync(join(tmpdir(), 'crucible-recorder-'));

afterAll(() => {
  rmSync(DIRECTORY, { recursive: true, force: true });
});

function record({ file, commands }: Language, program: string): History {
  writeFileSync(join(DIRECTORY, file), program);
  for (const [command, ...args] of commands) {
    const { status, stderr } = spawnSync(command, args, { cwd: DIRECTORY, encoding: 'utf8' });
    expect({ status, stderr: status === 0 ? '' : stderr }).toEqual({ status: 0, stderr: '' });
  }
  return readHistory(readFileSync(join(DIRECTORY, 'history.jsonl'), 'utf8'));
}

describe.each(languages)('the example recorder in $name', (language) => {
  const { file, version, read, wrongRead } = language;
  const program = readFileSync(join(__dirname, '../../docs/recorders', file), 'utf8');
  if (spawnSync(version[0], version.slice(1)).status !== 0) {
    test.todo(`skipped: no ${version[0]} on PATH`);
    return;
  }

  test('records a history that passes for a correct store and fails for a faulty one', () => {
    const correctHistory = record(language, program);
    expect(correctHistory.operations).toHaveLength(400);
    expect(checkLinearizable(correctHistory, models.register()).verdict).toBe('ok');
    expect(program).toContain(read);
    const faultyHistory = record(language, program.replace(read, wrongRead));
    expect(checkLinearizable(faultyHistory, models.register()).verdict).toBe('fail');
  });
});
