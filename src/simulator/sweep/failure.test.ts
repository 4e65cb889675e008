/** Tests the output for a failure: its files, stepping through it, and its triage. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { packageDirectory } from '../../base/runtime/packageDirectory';
import { simulate, type SimOutcome, type SimViolation } from '..';
import { bugProbability, describeProbability } from './bugProbability';
import { loadFailure, saveFailure } from './failure';
import { regressionTest } from './regressionTest';
import { StepThrough } from './stepThrough';
import { triage } from './triage';

const ROOT = packageDirectory();
const FAILURE_PATH = join(ROOT, 'properties/simulator/regressions/replacedInOneSync.json');
const failure = loadFailure(FAILURE_PATH);
const { plan, violation } = failure;
const outcome = simulate(plan, { recordsMax: 50_000, messagesMax: 10_000, safetyOnly: true });

describe('the directory saved for a failed simulation', () => {
  const directory = mkdtempSync(join(tmpdir(), 'crucible-failure-'));
  afterAll(() => rmSync(directory, { recursive: true }));

  it('holds the replay file, a regression test, an HTML report, the history and the log', () => {
    const path = saveFailure(failure, join(directory, 'seed 1'));
    expect(readdirSync(dirname(path)).sort()).toEqual([
      'failure.html',
      'failure.test.ts',
      'history.jsonl',
      'log.txt',
      'replay.json',
    ]);
    expect(loadFailure(path).plan).toEqual(plan);
    const page = readFileSync(join(dirname(path), 'failure.html'), 'utf8');
    expect(page).toContain(violation.sentence);
    expect(page.match(/marker-end/g)!.length).toBeGreaterThan(50);
    expect(page).toMatch(/<title>n\d to n\d: append term \d+ index/);
  });

  it('contains a generated regression test that passes once the bug is fixed', () => {
    const code = regressionTest(failure);
    const program = transformSync(code, { loader: 'ts', format: 'cjs' });
    expect(program.warnings).toEqual([]);
    const tests: [string, () => void][] = [];
    const load = (name: string): unknown =>
      jest.requireActual(join(ROOT, 'properties/simulator', name));
    // oxlint-disable-next-line typescript/no-implied-eval -- the file that was written
    const run = new Function('require', 'exports', 'test', 'expect', program.code) as (
      ...args: unknown[]
    ) => void;
    run(load, {}, (name: string, body: () => void) => tests.push([name, body]), expect);
    expect(tests.map(([name]) => name)).toEqual([`${violation.invariant} holds: ${plan.seed}`]);
    tests[0]![1]();
  });
});

describe('the interactive stepper for a simulation trace', () => {
  const newStepper = () => new StepThrough(outcome.records(), plan.members);

  it('shows one event per step, and one column per member', () => {
    const steps = newStepper();
    expect(steps.command('')).toMatch(/^\[1\/\d+\] 0\.000000 s {2}event 0 {2}n1 starts\n/);
    const lines = steps.command('3')!.split('\n');
    expect(lines.slice(0, 3).map((line) => line.slice(0, 3))).toEqual(['[2/', '[3/', '[4/']);
    expect(lines[3]!.trim().split(/\s+/)).toEqual(['n1', 'n2', 'n3', 'n4', 'n5']);
    expect(lines[4]!.trim().split(/\s+/)[0]).toBe('role');
  });

  it("advances until a given member's state changes, or to the end of the run", () => {
    const steps = newStepper();
    const role = () => steps.command('s')!.split('\n')[1]!.trim().split(/\s+/)[2];
    expect(role()).toBe('unseen');
    steps.command('m2');
    expect(role()).not.toBe('unseen');
    steps.command('e');
    expect(steps.isOver).toBe(true);
    expect(steps.command('')).toBe('the run has ended');
    expect(steps.command('q')).toBeUndefined();
  });

  it('reports unknown commands', () => {
    expect(newStepper().command('x')).toContain("'x' is not a command; enter: next event");
    expect(newStepper().command('m9')).toBe('there is no member 9');
  });
});

describe('switching to another random seed in the middle of a run', () => {
  const options = { safetyOnly: true } as const;

  it('does not change the events before the switch', () => {
    const original = simulate(plan, options);
    const lateReseed = { atMs: plan.options.safetyMs, seed: 'another' };
    expect(simulate(plan, { ...options, reseed: lateReseed }).hash).toBe(original.hash);
    const earlyReseed = { atMs: 300, seed: 'another' };
    const reseeded = simulate(plan, { ...options, reseed: earlyReseed });
    expect(reseeded.hash).not.toBe(original.hash);
    expect(simulate(plan, { ...options, reseed: earlyReseed }).hash).toBe(reseeded.hash);
    const recordsBeforeReseed = (records: SimOutcome['records']) =>
      records().filter(({ timeUs }) => timeUs < 300_000);
    expect(recordsBeforeReseed(reseeded.records)).toEqual(recordsBeforeReseed(original.records));
  });

  it('estimates how likely the violation is to recur for each time of the switch', () => {
    const moments = bugProbability(plan, violation, { moments: 1, runs: 2 });
    expect(moments).toEqual([
      { atMs: 0, failed: 0, runs: 2 },
      { atMs: violation.timeMs, failed: 0, runs: 2 },
    ]);
    expect(describeProbability(moments)).toContain('equally likely at every moment');
    const risingRates = [1, 2, 9, 10].map((failed, i) => ({ atMs: 100 * i, failed, runs: 10 }));
    const text = describeProbability(risingRates);
    expect(text).toContain('    0.200 s  ##################.. 9/10');
    expect(text).toContain('the failure rate rises most between 0.100 s and 0.200 s');
  });
});

describe('the triage of a failed simulation', () => {
  const triageOf = (invariant: string, timeMs: number, lostMembers = 0) => {
    const violated: SimViolation = { ...violation, invariant, timeMs };
    const marks = { ...outcome.marks, 'damaged log refused': lostMembers };
    return triage(plan, violated, { ...outcome, marks });
  };

  it('distinguishes invariant violations, wrong responses and member failures', () => {
    expect(triageOf('logMatching', 3_000)).toContain(
      'safety: the members violated an invariant while',
    );
    expect(triageOf('linearizability', 9_000)).toContain('safety: clients got');
    expect(triageOf('noFailure', 3_000)).toContain('a member failed while faults were active');
    expect(triageOf('logMatching', 1_200)).toContain('hunt, 52 ms earlier');
  });

  it('reports whether the cluster could have recovered', () => {
    expect(triageOf('liveness', 9_000)).toContain('recoverable: 5 of 5 members were intact');
    expect(triageOf('liveness', 9_000, 3)).toContain('not recoverable: only 2 of 5');
  });
});
