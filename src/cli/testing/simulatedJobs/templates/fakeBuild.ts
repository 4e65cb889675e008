/** A build whose tests only wait, and fail at known rates. Its searches are the real ones. */
import { join } from 'node:path';

import type { ChaosResult } from '../../../../../chaos';
import type { Machine } from '../../../../../chaos/time/machine';
import { featureNames } from '../../../../../chaos/plans/draw/features';
import { kinds } from '../../../../../chaos/plans/format/kinds';
import type { Plan } from '../../../../../chaos/plans/format/plan';
import { planText } from '../../../../../chaos/plans/format/planFile';
import type { Executor } from '../../../../../chaos/plans/execute/executor';
import type { Random } from '../../../../../chaos/time/random';
import type { Build } from '../../../../../chaos/run/build';
import type { ScenarioOptions } from '../../../../../chaos/suites/harness/runScenario';
import { explore, EXPLORE, roomFor } from '../../../../../chaos/suites/searches/explore/explore';
import { hasTag, notRunResult, noVerdict, pass } from '../../../../../chaos/stage';
import type { Cluster } from '../../../../../chaos/cluster/targets/target';
import type { TargetChoice } from '../../../../../chaos/cluster/targets/makeTarget';
import { rowsOf, type Row } from '../../../../../chaos/suites/table/profiles';
import type { Outcome } from '../../../../../chaos/suites/table/validation';
import { pause } from '../../../../../chaos/time/wait';
import { findingKinds, findingOf, type Finding } from '../../../../../models';
import { answers, failed, inconclusive, passed, type CheckResult } from '../../../../../reports';
import { op } from '../../../../history';
import { FakeStore, type Weather } from '../fakeStore';
import { drawn, scope, stageOf } from '../job';
import { OPTION_ROW, SAVED_SITUATION, type FakeDefect } from './defects';
import { rowsPart } from '../../../../../chaos/suites/record/parts/rows';

export interface Conditions {
  /** How many times as long as usual everything takes. */
  readonly slowness: number;
  /** The runs of plans, and those of situations, that time out because the machine is busy. */
  readonly stall?: Weather['stall'];
}

/** The share of the runs in which each defect shows, or its first runs with `x` for a failure. */
export type Rates = ReadonlyMap<FakeDefect, number | string>;

/** The usual times on two cores, beside other tests. */
const usualSeconds = {
  member: 2,
  step: 0.25,
  rows: 2,
  part: 8,
  table: 15,
  workload: 40,
  requests: 50,
};
/** It has idle cores in one sample of four, and so runs few more tests than it must. */
export const machine: Machine = {
  cores: 2,
  cpuTimes: () => ({
    idleMs: Math.floor(performance.now() / 8_000) * 400,
    totalMs: performance.now(),
    ownMs: 0,
  }),
  freeBytes: () => Infinity,
};
const report = { name: 'etcd', version: '3.7.5', how: 'fake', memberCount: 3 };
const savedPlan: Plan = {
  cluster: { members: 1 },
  steps: [{ f: 'leaseRevoke', value: { lease: '1' } }, { f: 'kill', member: 0 }, { f: 'recover' }],
};

export class FakeBuild implements Build {
  choice!: TargetChoice;
  /** The build with which the searches compare this one. */
  other: FakeBuild | undefined;
  /** Each test that was started, with the seed and the work that it was given. */
  readonly log: string[] = [];
  /** The situations that it cannot run. */
  readonly skipped = new Set<string>();
  features = featureNames;
  readonly store: FakeStore;
  private readonly shown = new Set<FakeDefect>();
  private readonly runCounts = new Map<string, number>();
  private situationCount = 0;

  constructor(
    private readonly rates: Rates,
    private readonly conditions: Conditions,
    private readonly random: Random,
  ) {
    const planted = [...rates].flatMap(([one, rate], id) =>
      one.planted ? { ...one.planted, id, rate: Number(rate) } : [],
    );
    this.store = new FakeStore(planted, { deadline: undefined, stall: conditions.stall }, random);
  }

  /** The defects that have failed a test on this build. */
  get seen(): readonly FakeDefect[] {
    const ids = [...this.store.seen.keys()].map(({ id }) => id);
    return [...this.rates.keys()].filter((one, id) => this.shown.has(one) || ids.includes(id));
  }

  readonly leaveOut = (): void => undefined;

  readonly makeCluster = () =>
    Promise.resolve({ description: report, capabilities: new Set() } as unknown as Cluster);

  readonly open: Build['open'] = () =>
    Promise.resolve({
      report,
      scope: { ...scope, features: new Map([1, 3].map((size) => [size, this.features])) },
      executorUntil: (signal) => this.executorUntil(signal),
    });

  readonly table: Build['table'] = async ({ profile, only, signal, onTarget }) => {
    const rows = rowsOf(profile).filter(({ what }) => only?.includes(what) ?? true);
    this.log.push('api');
    onTarget?.(report);
    await this.wait(usualSeconds[rows.length > 9 ? 'table' : 'rows'], signal);
    signal.throwIfAborted();
    const plan = [op.range('a', { keysOnly: true })];
    const outcomeOf = (row: Row): Outcome =>
      this.defectsIn(row.title).length === 0
        ? { result: 'works' }
        : { result: 'wrong', ...(row.title === OPTION_ROW && { plan }) };
    const outcomes = new Map(rows.map((row) => [row, outcomeOf(row)]));
    const findings = [...outcomes].map(([{ area, what, title, source }, { result }]) => {
      return {
        area,
        what,
        title,
        result,
        answer: answers[result],
        source: { name: source, url: '' },
      };
    });
    const table = {
      target: report.name,
      version: report.version,
      profile,
      findings,
      incidents: [],
    };
    return { table, outcomes, incidents: [] };
  };

  /** Only the rows can differ. The other parts take their time, and have one fact. */
  readonly record: Build['record'] = async (part, recording, context) => {
    if (part === rowsPart) return part.record(recording, context);
    await this.wait(usualSeconds.part, context.signal);
    recording.add({ kind: 'call', subject: 'Range', seen: { outcome: 'served' } });
  };

  readonly requests: Build['requests'] = async ({ seed, amount, signal, leads }) => {
    this.log.push(`requests ${seed} ${JSON.stringify(amount)}`);
    await this.wait(usualSeconds.requests, signal);
    const details = { observed: 'a lead', marks: ['wrong-value:range', 'range with keysOnly'] };
    const defects = leads?.size && !signal.aborted ? this.defectsIn(OPTION_ROW) : [];
    return checksOf(
      'requests',
      defects.map(() => findingOf(kinds.wrongResponse, details)),
      signal,
    );
  };

  readonly workload: Build['workload'] = (
    name,
    { seed, seconds, operations, signal, onTarget },
  ) => {
    onTarget?.(report);
    this.log.push(`${name} ${seed} ${JSON.stringify({ seconds, operations })}`);
    return this.runCoded(name, seconds ?? usualSeconds.workload, signal!);
  };

  readonly scenario: Build['scenario'] = async ({ name, tests }, options) => {
    const { seed, seconds = 0, isShort, work, signal } = options;
    const given = { seconds: Math.round(seconds), isShort, cases: work?.cases };
    this.log.push(`${name} ${seed} ${JSON.stringify(given)}`);
    options.onTarget?.(report);
    if (name === EXPLORE) return { runs: [resultOf(name, await this.explore(options))] };
    // The time of a timed scenario is the same on any machine.
    if (tests[0]!.tags?.includes('timed')) await pause(seconds * 1_000, signal);
    return { runs: [await this.runCoded(name, tests[0]!.seconds, signal!)] };
  };

  readonly situation: Build['situation'] = async (situation, attempt, { seed, signal }) => {
    const { name, seconds, replaysFailures = hasTag(situation, 'search') } = situation;
    const run = { failures: [], crashes: [], failedToStart: false, isInterrupted: false, seconds };
    if (this.skipped.has(name))
      return { ...run, judgement: { verdict: 'skipped', reason: 'it lacks a flag' } };
    this.log.push(`situations/${name} ${seed}/${attempt}`);
    await this.wait(seconds, signal);
    if (signal!.aborted) return { ...run, judgement: noVerdict('stopped'), isInterrupted: true };
    const findings = this.defectsIn(name).map(({ finding }) => {
      const { signature, title } = finding!;
      const shows = {
        signature,
        title,
        symptom: 'missing-writes',
        situation: name,
        runs: 1,
        failures: 1,
      } as const;
      return { ...finding!, ...(name === SAVED_SITUATION && { plan: planText(savedPlan, shows) }) };
    });
    if (++this.situationCount === this.conditions.stall?.from && !replaysFailures)
      findings.push(findingOf(kinds.broken, { observed: 'a stall' }));
    return {
      ...run,
      judgement: pass({ requests: 1 }),
      failures: findings.map((finding) => ({ finding, lines: [] })),
    };
  };

  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }

  private wait(seconds: number, signal: AbortSignal | undefined): Promise<void> {
    return pause(seconds * this.conditions.slowness * 1_000, signal);
  }

  private defectsIn(test: string): readonly FakeDefect[] {
    const number = this.runCounts.get(test) ?? 0;
    this.runCounts.set(test, number + 1);
    const fails = (rate: number | string): boolean =>
      typeof rate === 'string' ? rate[number] === 'x' : this.random.chance(rate);
    const failing = [...this.rates].filter(
      ([{ tests }, rate]) => tests?.includes(test) && fails(rate),
    );
    for (const [defect] of failing) this.shown.add(defect);
    return failing.map(([defect]) => defect);
  }

  private async runCoded(name: string, seconds: number, signal: AbortSignal): Promise<ChaosResult> {
    await this.wait(seconds, signal);
    const findings = signal.aborted ? [] : this.defectsIn(name).map(({ finding }) => finding!);
    const { check = 'linearizable' } = [...this.rates.keys()].find((one) => one.check) ?? {};
    const checks = checksOf(check, findings, signal);
    const loss = checks.find(({ finding }) => finding?.kind === findingKinds.lost.kind);
    const stale = findingOf(findingKinds.revisionsBack, { observed: 'an effect' });
    const effects = loss
      ? [{ ...checksOf('revisions', [stale], signal)[0]!, symptomOf: loss.id }]
      : [];
    return resultOf(name, [...checks, ...effects]);
  }

  private executorUntil(signal: AbortSignal): Executor {
    const run: Executor['run'] = async (plan, options) => {
      const stepSeconds = usualSeconds.step * plan.steps.length;
      await this.wait(usualSeconds.member * plan.cluster.members + stepSeconds, signal);
      signal.throwIfAborted();
      return this.store.run(plan, options);
    };
    return { run } as Executor;
  }

  private explore(options: Omit<ScenarioOptions, 'makeCluster'>): Promise<readonly CheckResult[]> {
    const signal = options.signal!;
    const compared = options.earlier?.otherBuild;
    const cases = {
      scope,
      drawn,
      signal,
      executor: this.executorUntil(signal),
      directory: join(options.directory, EXPLORE),
      stopReason: () => (signal.reason as Error | undefined)?.message,
      hasRoom: roomFor(options, machine),
      otherBuild:
        compared &&
        Object.assign(this.other!.executorUntil(signal), compared, {
          onDifference: () => undefined,
        }),
    };
    // Deriving cases from the saved plans would take longer than the rest of a job.
    const earlier = { plans: [], ...options.earlier, isBlind: true };
    return explore(cases, stageOf(options.seed), { ...options, earlier });
  }
}

function checksOf(
  id: string,
  findings: readonly Finding[],
  signal: AbortSignal,
): readonly CheckResult[] {
  const check = { id, title: id, evidence: { operations: 1 } };
  if (signal.aborted) return [inconclusive(check, {}, 'it was stopped')];
  if (findings.length === 0) return [passed(check, { operations: 1 })];
  return findings.map((one, i) =>
    failed({ ...check, id: i === 0 ? id : `${id}-${i + 1}` }, {}, one),
  );
}

function resultOf(name: string, properties: readonly CheckResult[]): ChaosResult {
  return {
    ...notRunResult({ name, seed: '' }, undefined, properties[0]!),
    properties,
    target: report,
  };
}
