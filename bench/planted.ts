/**
 * Switches on one bug at a time in a Raft library or our example, and searches for it.
 *
 *   npm run bench -- planted [--bugs LIST] [--seed N] [--plans N] [--without-promises]
 *   npm run bench -- planted [--bugs LIST] [--seed N] --etcd VERSION [--minutes N]
 *
 * The search is that of `checkGoNode` on an example in docs/go or, with `--etcd`, `chaos messages`
 * on a release with the same version of the library. It needs Go, and prints one JSON line per bug.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { getOrInsert } from '../models/lookups';
import { applyPatch } from '../properties/mutants/mutant';
import { diagnose } from '../reports';
import type { StoredResult } from '../reports/result/resultFile';
import { PropertyFailure, type Reached } from '../src/property';
import { checkMeasuredNode } from '../src/property/go/checkGoNode';
import { prepareNode, type MeasuredNode } from '../src/property/go/drawnNodes';
import { chosenFrom, printJson } from './measure';
import { bugs, REACHED_MARK, switchSource } from './plantedBugs';

const ROOT = join(__dirname, '..');
const libraries = { etcd: 'go.etcd.io/raft/v3', hashicorp: 'github.com/hashicorp/raft' };
/** With fewer entries, hashicorp/raft fails without a planted bug. */
const settings = { TRAILING_LOGS: '10240' };

const { values: flags } = parseArgs({
  options: {
    bugs: { type: 'string' },
    seed: { type: 'string', default: '1' },
    plans: { type: 'string', default: '300' },
    'without-promises': { type: 'boolean' },
    etcd: { type: 'string' },
    minutes: { type: 'string', default: '2' },
  },
});

function folderOf(bug: string): string {
  return bugs[bug]?.[0].split('/')[0] ?? 'etcd';
}

function plantAll(scratch: string): void {
  const examples = join(scratch, 'go');
  cpSync(join(ROOT, 'docs', 'go'), examples, { recursive: true });
  writeFileSync(join(examples, 'linkv', 'planted.go'), switchSource('linkv', 'none'));
  for (const [name, library] of Object.entries(libraries)) {
    const module = execFileSync('go', ['-C', examples, 'mod', 'download', '-json', library]);
    const folder = join(scratch, name);
    // Go's module cache is read-only, and a copy keeps those modes.
    execFileSync('cp', ['-R', (JSON.parse(String(module)) as { Dir: string }).Dir, folder]);
    execFileSync('chmod', ['-R', 'u+w', folder]);
    execFileSync('go', ['-C', examples, 'mod', 'edit', '-replace', `${library}=../${name}`]);
    writeFileSync(join(folder, 'planted.go'), switchSource('raft', 'none'));
  }
  for (const [id, [file, find, template]] of Object.entries(bugs)) {
    const replace = template.replace('BUG(', `planted("${id}", `).replace('$&', find);
    const patch = { id, edits: [{ file, find, replace }] };
    const path = join(scratch, file);
    writeFileSync(path, applyPatch(patch, file, readFileSync(path, 'utf8')));
  }
}

/** Each example is measured once, with no bug, so that all of its bugs get the same plans. */
const measured = new Map<string, Promise<MeasuredNode>>();

async function searchNode(scratch: string, bug: string): Promise<object> {
  const path = join(scratch, 'go', folderOf(bug) === 'hashicorp' ? 'hashicorp' : 'etcd');
  const example = await getOrInsert(measured, path, () => prepareNode(path, { env: settings }));
  const node = {
    ...example,
    environment: [...example.environment, `BUG=${bug}`],
    profile: { ...example.profile, statesPromises: flags['without-promises'] !== true },
  };
  let counts = {};
  const report = ({ runs, marks }: Reached): void => {
    counts = { plans: runs, reachedIn: marks[REACHED_MARK] ?? 0 };
  };
  const search = { seed: Number(flags.seed), numRuns: Number(flags.plans), report };
  try {
    await checkMeasuredNode(node, { ...search, shrinks: false, diagram: false });
    return { ...counts, noticed: false };
  } catch (error) {
    if (!(error instanceof PropertyFailure)) throw error;
    return { ...counts, noticed: true, text: error.summary.split('\n')[0] };
  }
}

function searchEtcd(scratch: string, bug: string, version: string): object {
  const [library, folder] = [join(scratch, 'etcd'), mkdtempSync(join(scratch, bug))];
  writeFileSync(join(library, 'planted.go'), switchSource('raft', bug));
  const env = { ...process.env, REPLACE: `${libraries.etcd}=${library}` };
  const binary = execFileSync(join(ROOT, '.ci', 'buildEtcd'), [folder, version], { env });
  const argv = [join(ROOT, 'dist', 'src', 'cli', 'main.js'), 'chaos', 'messages', '--json'];
  argv.push('--target', `etcd:${String(binary).trim()}`, '--minutes', flags.minutes);
  argv.push('--seed', flags.seed, '--out', join(folder, 'runs'));
  const run = spawnSync(process.execPath, argv, { encoding: 'utf8', maxBuffer: Infinity });
  // The exit codes up to 2 are verdicts; any other is an error.
  if (run.status === null || run.status > 2) throw new Error(`chaos failed: ${run.stderr}`);
  const { verdict, properties, faults } = JSON.parse(run.stdout) as StoredResult;
  return { verdict, faults, findings: diagnose({ properties }).map(({ title }) => title) };
}

async function main(): Promise<void> {
  const { etcd } = flags;
  const usable = ['none', ...Object.keys(bugs)].filter((bug) => !etcd || folderOf(bug) === 'etcd');
  const chosen = chosenFrom(usable, flags.bugs?.split(','));
  const scratch = mkdtempSync(join(tmpdir(), 'crucible-planted-'));
  try {
    plantAll(scratch);
    for (const bug of chosen)
      printJson({
        bug,
        ...(etcd ? searchEtcd(scratch, bug, etcd) : await searchNode(scratch, bug)),
      });
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

void main();
