/**
 * Plants one bug at a time in etcd's Raft library or our example, and searches for it.
 *
 *   npm run bench -- planted [--bugs LIST] [--seed N] [--plans N | --etcd VERSION [--minutes N]]
 *
 * The search is `simulate --node` on docs/go/etcd or, with `--etcd`, `chaos messages` on a release
 * that builds with the same version of the library. It needs Go, and prints one JSON line per bug.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { applyPatch } from '../properties/mutants/mutant';
import { diagnose } from '../reports';
import type { StoredResult } from '../reports/writers/json';
import { chosenFrom, printJson } from './measure';

const ROOT = join(__dirname, '..');
const EXAMPLES = join(ROOT, 'docs', 'go');
const LIBRARY = 'go.etcd.io/raft/v3';

type Edit = readonly [file: string, find: string, replacement: string];

const bugs: Readonly<Record<string, readonly Edit[]>> = {
  none: [],
  previousTerm: [['raft/log.go', '!l.matchTerm(a.prev)', 'a.prev.index > l.lastIndex()']],
  twoVotes: [['raft/raft.go', 'r.Vote == None && r.lead == None', 'r.lead == None']],
  shorterLog: [['raft/log.go', 'return their.term >', 'return true || their.term >']],
  localRead: [['raft/raft.go', 'r.trk.IsSingleton()', 'true']],
  forgottenVote: [['raft/raft.go', 'r.Vote = state.GetVote()', '']],
  oldEntry: [['raft/log.go', ' && l.matchTerm(at)', '']],
  lateSync: [['go/linkv/linkv.go', 'Check(file.Sync())', 'go file.Sync()']],
};

const { values: flags } = parseArgs({
  options: {
    bugs: { type: 'string' },
    seed: { type: 'string', default: '1' },
    plans: { type: 'string', default: '500' },
    etcd: { type: 'string' },
    minutes: { type: 'string', default: '2' },
  },
});

function plant(scratch: string, id: string): void {
  const module = execFileSync('go', ['-C', EXAMPLES, 'mod', 'download', '-json', LIBRARY]);
  const folder = join(scratch, 'raft');
  // Go's module cache is read-only, and a copy keeps those modes.
  execFileSync('cp', ['-R', (JSON.parse(String(module)) as { Dir: string }).Dir, folder]);
  execFileSync('chmod', ['-R', 'u+w', folder]);
  cpSync(EXAMPLES, join(scratch, 'go'), { recursive: true });
  for (const [file, find, replace] of bugs[id]!) {
    const patch = { id, edits: [{ file, find, replace }] };
    const path = join(scratch, file);
    writeFileSync(path, applyPatch(patch, file, readFileSync(path, 'utf8')));
  }
}

function crucible(scratch: string, ...words: readonly string[]): unknown {
  const options = ['--seed', flags.seed, '--out', join(scratch, 'runs'), '--json'];
  const argv = [join(ROOT, 'dist', 'src', 'cli', 'main.js'), ...words, ...options];
  const run = spawnSync(process.execPath, argv, { encoding: 'utf8', maxBuffer: Infinity });
  // The exit codes up to 2 are verdicts; any other is an error.
  if (run.status === null || run.status > 2) throw new Error(`${words[0]} failed: ${run.stderr}`);
  return JSON.parse(run.stdout);
}

function searchNode(scratch: string, replacement: string): object {
  const examples = join(scratch, 'go');
  execFileSync('go', ['-C', examples, 'mod', 'edit', '-replace', replacement]);
  const limits = ['--seeds', flags.plans, '--shrink-seconds', '0.001'];
  const result = crucible(scratch, 'simulate', '--node', join(examples, 'etcd'), ...limits);
  const { verdict, runs, text } = result as { verdict: string; runs: number; text: string };
  return { verdict, plans: runs, text: text.slice(0, 200) };
}

function searchEtcd(scratch: string, replacement: string, version: string): object {
  const env = { ...process.env, REPLACE: replacement };
  const binary = execFileSync(join(ROOT, '.ci', 'buildEtcd'), [scratch, version], { env });
  const options = ['--target', `etcd:${String(binary).trim()}`, '--minutes', flags.minutes];
  const result = crucible(scratch, 'chaos', 'messages', ...options) as StoredResult;
  const { verdict, properties, faults } = result;
  return { verdict, faults, findings: diagnose({ properties }).map(({ title }) => title) };
}

// A bug in the example is no part of etcd.
const usable = Object.keys(bugs).filter(
  (bug) => !flags.etcd || bugs[bug]!.every(([file]) => file.startsWith('raft/')),
);
for (const bug of chosenFrom(usable, flags.bugs?.split(','))) {
  const scratch = mkdtempSync(join(tmpdir(), 'crucible-planted-'));
  try {
    plant(scratch, bug);
    const replacement = `${LIBRARY}=${join(scratch, 'raft')}`;
    const figures = flags.etcd
      ? searchEtcd(scratch, replacement, flags.etcd)
      : searchNode(scratch, replacement);
    printJson({ bug, ...figures });
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
