/** Tests the mutant catalogue and the score. The mutants run in sabotage.system.test.ts. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseMutants, readMutants } from './catalogue';
import { patchedSource, PATCH_DIRECTORY } from './loader';
import { applyPatch } from './mutant';
import { fileTable, scoreAll, scoreFiles, scoreTable, summarize, type Score } from './score';
import { ScoreStore } from './scoreStore';
import { storedPlan } from './storedPlans';

const allMutants = readMutants(PATCH_DIRECTORY);
const applicable = allMutants.filter(({ absent }) => absent === undefined);
const mutants = applicable.filter(({ kind }) => kind === 'mutant');

describe('a mutant', () => {
  it.each(applicable.map((patch) => [patch.id, patch] as const))(
    'still matches its source file exactly once: %s',
    (_id, patch) => {
      for (const { file } of patch.edits) expect(patchedSource(patch, file)).toBeTruthy();
    },
  );

  it('is an error if the text that it replaces does not occur exactly once', () => {
    const patch = { id: 'X', edits: [{ file: 'a.ts', find: 'x', replace: 'y' }] };
    expect(applyPatch(patch, 'a.ts', 'one x')).toBe('one y');
    expect(() => applyPatch(patch, 'a.ts', 'none')).toThrow('mutant X: its text is found 0 times');
    expect(() => applyPatch(patch, 'a.ts', 'x and x')).toThrow('found 2 times in a.ts, not once');
  });

  it('with an invalid field is an error that names the JSON file and the position in it', () => {
    const parse = (value: unknown) => () => parseMutants(JSON.stringify(value), 'zoo.json');
    expect(parse({ id: 'X' })).toThrow("zoo.json, mutant 1 (X): it needs either edits or 'absent'");
    expect(parse([{ id: 'X', edits: [{ file: 'a', find: '' }] }])).toThrow(
      'replace is not a string',
    );
    expect(() => parseMutants('{', 'zoo.json')).toThrow('zoo.json is not JSON');
    const edits = [{ file: 'a.ts', find: ['x', 'y'], replace: '' }];
    const [mutant] = parse({ id: 'X', edits })();
    expect(mutant!.edits[0]!.find).toBe('x\ny');
  });

  it('may list only simulator plans that exist and were saved for that mutant', () => {
    const edits = [{ file: 'a.ts', find: 'x', replace: '' }];
    const parse = (fields: object) => () =>
      parseMutants(JSON.stringify({ id: 'X', edits, ...fields }), 'zoo.json');
    expect(parse({ plans: ['lastVoterAlone'] })()[0]!.plans).toEqual(['lastVoterAlone']);
    expect(parse({ plans: ['lastVoter'] })).toThrow(
      /^zoo.json, mutant 1 \(X\): no saved plan is named 'lastVoter'; there are .*lastVoterAlone/,
    );
    expect(parse({ plans: ['lastVoterAlone'], kind: 'benign' })).toThrow('must not name plans');
    for (const { id, plans } of mutants) {
      expect(plans.map((name) => storedPlan(name).mutant)).toEqual(plans.map(() => id));
    }
  });
});

describe('the mutation score', () => {
  const base = { title: 'a bug', expectedKillers: ['liveness'], seconds: 3, cpuSeconds: 1 };
  const byPlan = { storedPlan: 'lost', seeds: 0 };
  const scores: Score[] = [
    { ...base, id: 'A', kind: 'mutant', outcome: 'killed', killedBy: 'liveness', seeds: 4 },
    { ...base, id: 'B', kind: 'mutant', outcome: 'survived', seeds: 9 },
    { ...base, id: 'C', kind: 'mutant', outcome: 'killed', killedBy: 'watch', seeds: 1 },
    { ...base, id: 'D', kind: 'mutant', outcome: 'absent', seeds: 0, details: 'none here' },
    { ...base, id: 'E', kind: 'benign', outcome: 'killed', killedBy: 'watch', seeds: 2 },
    { ...base, id: 'F', kind: 'canary', outcome: 'killed', killedBy: 'watch', seeds: 2 },
    { ...base, id: 'G', kind: 'mutant', outcome: 'error', seeds: 0, details: 'moved' },
    { ...base, ...byPlan, id: 'H', kind: 'mutant', outcome: 'killed', killedBy: 'liveness' },
    { ...base, id: 'I', kind: 'known gap', outcome: 'survived', seeds: 9 },
    { ...base, id: 'J', kind: 'known gap', outcome: 'killed', killedBy: 'watch', seeds: 3 },
  ];

  it('counts killed, surviving and untestable mutants, and wrongly killed benign changes', () => {
    expect(summarize(scores)).toEqual({
      killed: 3,
      killedByPlan: 1,
      total: 5,
      survivors: ['B'],
      absent: ['D'],
      errors: ['G'],
      benignKilled: 1,
      benign: 1,
      canariesMissed: ['F'],
      gaps: 2,
      gapsClosed: ['J'],
      // The median of mutants A and C: kills by a saved simulator plan do not count.
      medianSeedsToKill: 2.5,
      medianCpuSecondsToKill: 1,
    });
  });

  it('is stored in a file, and stored mutants are not tested again', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'crucible-scores-'));
    const path = join(directory, 'scores.ndjson');
    const store = new ScoreStore(path);
    for (const score of scores) store.add(score);
    appendFileSync(path, '{"id": "torn');
    const known = new ScoreStore(path).scores;
    expect([...known.values()]).toEqual(scores);
    expect(readFileSync(path, 'utf8')).not.toContain('torn');
    const requested = scores.map(({ id }) => ({ ...allMutants[0]!, id }));
    const limits = { seedsMax: 1, workers: 1, budgetMs: 0 };
    expect(await scoreAll(requested, { ...limits, known })).toEqual(scores);
    // With no stored scores and no time budget, nothing is scored.
    expect(await scoreAll(requested, limits)).toEqual([]);
    appendFileSync(path, '{"id": "K"}\n');
    expect(() => new ScoreStore(path)).toThrow("line 11 is not a mutant's score");
    rmSync(directory, { recursive: true });
  });

  it('lists the files that have mutants, with the number killed', () => {
    const edit = (file: string) => ({ file, find: 'x', replace: '' });
    const testedMutants = [
      { id: 'A', edits: [edit('b.ts'), edit('b.ts'), edit('a.ts')] },
      { id: 'B', edits: [edit('b.ts')] },
      { id: 'E', kind: 'benign', edits: [edit('c.ts')] },
    ].map(
      (mutant) => ({ ...allMutants[0]!, kind: 'mutant', ...mutant }) as (typeof allMutants)[number],
    );
    expect(fileTable(scoreFiles(testedMutants, scores)).split('\n').slice(2)).toEqual([
      '| a.ts | 1 | 1 |',
      '| b.ts | 2 | 1 |',
    ]);
  });

  it('is a table with one row per mutant', () => {
    const rows = scoreTable(scores).split('\n');
    expect(rows).toHaveLength(2 + scores.length);
    expect(rows[2]).toBe('| A | a bug | liveness | liveness | 4 | 1.0 |');
    expect(rows.at(-3)).toBe('| H | a bug | liveness | liveness | plan lost | 1.0 |');
  });
});
