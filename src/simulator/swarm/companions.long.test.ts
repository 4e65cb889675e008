/** Tests the companion plans on the unmodified reference store. */
import { addMarks, drawCompanionSeed, noMarks, simulate, swarmPlan, type SimPlan } from '..';
import { runSeed } from '../sweep/runSeed';

describe('companion plans', () => {
  it.each([
    ['access', ['nested transaction denied', 'lease request denied', 'watch denied']],
    ['access', ['watch outlived its permission', 'lease of a user expired', 'state defragmented']],
    ['transfer', ['transfer target removed', 'transfer to a learner']],
  ] as const)('of the kind %s pass, and reach the states %p', (kind, wanted) => {
    let marks = noMarks();
    const missing = (): string[] => wanted.filter((mark) => marks[mark] === 0);
    for (let seed = 1; seed <= 30 && missing().length > 0; seed++) {
      const outcome = simulate(swarmPlan(`${seed}+${kind}`));
      expect(outcome.violation).toBeUndefined();
      marks = addMarks(marks, outcome.marks);
    }
    expect(missing()).toEqual([]);
  });

  it.each(['1+access', '1+transfer'])('replay from JSON with the same trace: %s', (seed) => {
    const plan = swarmPlan(seed);
    expect(simulate(JSON.parse(JSON.stringify(plan)) as SimPlan).hash).toBe(simulate(plan).hash);
  });

  it("add to a seed's coverage, but leave its record unchanged", () => {
    const seeds = Array.from({ length: 100 }, (_, i) => String(i + 1));
    const seed = seeds.find((name) => drawCompanionSeed(name)?.endsWith('+access'))!;
    const { record, marks } = runSeed({ seed, swarm: undefined, repeat: false });
    expect(record).toMatchObject({ seed, verdict: 'ok', hash: simulate(swarmPlan(seed)).hash });
    expect(marks['write denied']).toBeGreaterThan(0);
    expect(drawCompanionSeed(`${seed}+access`)).toBeUndefined();
  });
});
