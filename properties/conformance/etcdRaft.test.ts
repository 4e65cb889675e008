/**
 * Runs etcd-io/raft's data-driven scripts and our own against the Raft core, byte for byte.
 *
 * ETCD_RAFT_TESTDATA locates etcd's scripts. Without it, missing ones are reported as skipped.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NO_PUBLIC_DATA } from '../testing/publicData';
import { changeHandler } from './changeScripts';
import { parseScript, runScript } from './datadriven';
import { interactionHandler } from './interaction';
import { runQuorumDirective } from './quorumScripts';
import { describeMismatch, etcdScripts, ownScripts, runFile } from './scripts';

function expectPass(script: Parameters<typeof runFile>[0]): void {
  const { mismatches, directives, error } = runFile(script);
  expect(error).toBeUndefined();
  expect(directives).toBeGreaterThan(0);
  expect(mismatches.map((mismatch) => describeMismatch(script, mismatch)).join('\n')).toBe('');
}

describe('the Raft core passes the test scripts of etcd-io/raft', () => {
  const scripts = etcdScripts();
  if (scripts.length === 0) {
    test.todo(`skipped: ${NO_PUBLIC_DATA}`);
  }
  for (const script of scripts) test(script.name, () => expectPass(script));
});

describe("the Raft core passes this project's own test scripts", () => {
  for (const script of ownScripts()) test(script.name, () => expectPass(script));
});

describe('the conformance harness', () => {
  const run = (text: string): readonly string[] =>
    runScript(parseScript(text), interactionHandler()).map(({ actual }) => actual);

  test('passes a script whose actual output equals its expected output', () => {
    expect(run('raft-state\n----\nok\n')).toEqual([]);
  });

  test('reports a mismatch when the actual and expected output differ by one byte', () => {
    expect(run('raft-state\n----\nok \n')).toEqual(['ok\n']);
  });

  test('reports an unknown command, a missing node and a wrong argument', () => {
    expect(run('make-coffee\n----\nok\n')).toEqual(['unknown command\n']);
    expect(run('campaign 7\n----\nok\n')).toEqual(['node 7 does not exist\n']);
    expect(run('add-nodes 1 colour=red\n----\nok\n')).toEqual(['unknown argument colour\n']);
  });

  test('runs every command in a multi-command directive, even after one of them fails', () => {
    const script = 'log-level none\nadd-nodes 3 voters=(1,2,3) index=3\ncampaign 1\nstabilize\n';
    expect(run(`${script}----\nok\n`)).toEqual([]);
    const longerScript = `${script}log-level info\nraft-state\ncampaign 9\nraft-log 2\n----\n`;
    expect(run(longerScript).join('')).toMatch(
      /^1: StateLeader .*node 9 does not exist1\/4 EntryNormal ""\n$/s,
    );
  });

  test.each([
    ['deliver-msgs 1 colour=red', 'unknown argument colour'],
    ['deliver-msgs 1 type=MsgCoffee', 'unknown message type MsgCoffee'],
    ['add-nodes 1 inflight=many', 'inflight is not a number'],
    ['add-nodes 1 read-only=never', 'invalid read-only option "never"'],
    ['campaign', '"undefined" is not a number'],
    ['raft-log x', '"x" is not a number'],
    ['compact 1', 'node 1 does not exist'],
    ['status 0', 'node 0 does not exist'],
    ['set-randomized-election-timeout 1', 'node 1 does not exist'],
    ['log-level loud', 'log levels must be either of'],
    ['propose-conf-change 1 transition=sometimes', 'unknown transition sometimes'],
  ])('prints an error message for an invalid script command: %s', (command, expectedError) => {
    expect(run(`${command}\n----\nok\n`).join('')).toContain(expectedError);
  });

  test('continues after a command throws in the Raft core or in the harness', () => {
    const handle = interactionHandler();
    const [directive] = parseScript('log-level none\nadd-nodes 1 voters=(1) index=3\n----\nok\n');
    expect(handle(directive!)).toBe('ok');
    const command = (text: string) => handle(parseScript(`${text}\n----\nx\n`)[0]!);
    expect(command('compact 1')).toContain('raft: compacting');
    expect(handle({ ...directive!, command: 'stabilize', args: undefined as never })).toContain(
      'the harness failed at "stabilize": TypeError',
    );
    expect(command('log-level info\nraft-state')).toContain('1: StateFollower');
  });

  test('reports invalid arguments and commands in quorum and conf change scripts', () => {
    const runQuorum = (text: string) => runQuorumDirective(parseScript(`${text}\n----\nx\n`)[0]!);
    expect(runQuorum('committed cfg=(1,2) colour=red')).toBe('unknown argument colour');
    expect(runQuorum('committed cfg=(1,x) idx=(1,2)')).toBe('cfg cannot be "x"');
    expect(runQuorum('committed cfg=(1) idx=(0)')).toBe('idx cannot be "0"');
    expect(runQuorum('vote cfg=(1) votes=(maybe)')).toBe('votes cannot be "maybe"');
    expect(runQuorum('committed cfg=(1) cfgj=(2,zero) idx=(1,2)')).toContain('cannot mix');
    expect(runQuorum('brew cfg=(1) idx=(1)')).toBe('unknown command');
    const runChange = (text: string) => changeHandler()(parseScript(`${text}\n----\nx\n`)[0]!);
    expect(runChange('simple colour=red\nv1')).toBe('unknown argument colour');
    expect(runChange('brew\nv1')).toBe('unknown command');
  });

  test('reports an error for a malformed or missing script file', () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-scripts-'));
    try {
      const path = join(directory, 'bad.txt');
      writeFileSync(path, 'campaign 1\n');
      const outcome = runFile({ kind: 'interaction', name: 'bad.txt', path });
      expect(outcome.error).toBe('line 1: no ---- after "campaign 1"');
      const missing = runFile({ kind: 'quorum', name: 'none', path: join(directory, 'none') });
      expect(missing.error).toContain('ENOENT');
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  test('rejects a configured folder that lacks any kind of script', () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-scripts-'));
    try {
      mkdirSync(join(directory, 'testdata'));
      writeFileSync(join(directory, 'testdata', 'one.txt'), '');
      expect(() => etcdScripts(directory)).toThrow('has no scripts of quorum, confchange');
    } finally {
      rmSync(directory, { recursive: true });
    }
  });

  test('parses comments, input, list arguments, continued lines and blank output lines', () => {
    const text =
      '# c\n\nvote cfg=(1, 2) \\\n  votes=(y,_)\nin 1\nin 2\n----\n----\na\n\nb\n----\n----\n';
    expect(parseScript(text)).toEqual([
      {
        line: 3,
        command: 'vote',
        args: [
          { key: 'cfg', values: ['1', '2'] },
          { key: 'votes', values: ['y', '_'] },
        ],
        input: 'in 1\nin 2',
        expected: 'a\n\nb\n',
      },
    ]);
  });

  test('rejects a script that lacks the "----" line before or after the expected output', () => {
    expect(() => parseScript('campaign 1\n')).toThrow('line 1: no ---- after "campaign 1"');
    expect(() => parseScript('campaign 1\n----\n----\nx\n')).toThrow('no closing pair');
  });
});
