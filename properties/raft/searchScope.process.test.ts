/** Exhaustive search of small scopes passes on the Raft core and finds injected bugs. */
import { bundle, PATCH_DIRECTORY } from '../mutants/loader';
import { readMutants } from '../mutants/catalogue';
import { searchScope, type Scope } from '../../src/simulator/smallScope/searchScope';

const emptyBudget = { campaigns: 0, proposals: 0, losses: 0, doublings: 0, crashes: 0 };
const singleElection: Scope = {
  members: 3,
  budget: { ...emptyBudget, campaigns: 1 },
  worldsMax: 5_000,
};

describe('the exhaustive state search on tiny Raft clusters', () => {
  it('explores all states of a single election, deterministically', () => {
    const search = searchScope(singleElection);
    expect(search.failure).toBeUndefined();
    expect(search.complete).toBe(true);
    expect(search.worlds).toBeGreaterThan(20);
    expect(searchScope(singleElection)).toEqual(search);
  });

  it('finds no violation in 3,000 states with two elections and faults', () => {
    const budget = { campaigns: 2, proposals: 1, losses: 1, doublings: 1, crashes: 1 };
    const { failure, worlds } = searchScope({ members: 3, budget, worldsMax: 3_000 });
    expect(failure).toBeUndefined();
    expect(worlds).toBe(3_000);
  });

  it.each(['E9', 'E7'])('finds a counterexample of up to 8 moves for mutant %s', async (id) => {
    const patch = readMutants(PATCH_DIRECTORY).find((mutant) => mutant.id === id)!;
    const code = await bundle('src/simulator/smallScope/searchScope.ts', patch);
    const module = { exports: {} as { searchScope: typeof searchScope } };
    // oxlint-disable-next-line typescript/no-implied-eval -- the program with the bug
    (new Function('module', 'exports', 'require', code) as (...args: unknown[]) => void)(
      module,
      module.exports,
      require,
    );
    const members = id === 'E9' ? 2 : 3;
    const budget = { ...emptyBudget, campaigns: 2 };
    const { failure } = module.exports.searchScope({ members, budget, worldsMax: 20_000 });
    expect(failure?.what).toMatch(/both lead term 1/);
    expect(failure!.moves.length).toBeLessThanOrEqual(8);
  });
});
