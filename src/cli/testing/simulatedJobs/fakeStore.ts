/**
 * A store that runs plans in no time, and has defects whose truth is known. It reads the steps by
 * itself, and shares no code with the triage's conditions.
 */
import fc from 'fast-check';

import { kinds } from '../../../../chaos/plans/format/kinds';
import type { Plan, Step } from '../../../../chaos/plans/format/plan';
import { isTxnOperation } from '../../../../chaos/plans/format/requestShapes';
import type { CaseResult } from '../../../../chaos/plans/execute/caseResult';
import { failureOfCrash, type Failure } from '../../../../chaos/plans/execute/failure';
import type { RunOptions } from '../../../../chaos/plans/execute/executor';
import type { Random } from '../../../../chaos/time/random';
import { findingKinds } from '../../../../models';
import { leavesOf } from '../../../history';
import { featuresOfCluster, featuresOfStep } from '../../../../chaos/plans/format/features';

function hasOperation(step: Step, f: string, option?: string): boolean {
  const request = step.f === 'rangeStream' ? ({ ...step, f: 'range' } as const) : step;
  const leaves = isTxnOperation(request) ? leavesOf(request) : [];
  const isSet = (value: unknown): boolean => Boolean(value) && value !== '0';
  return leaves.some(
    (leaf) => leaf.f === f && (!option || isSet((leaf.value as Record<string, unknown>)[option])),
  );
}

const faultOf = (step: Step): string => ('fault' in step ? (step.fault?.f ?? '') : step.f);
const is = (f: Step['f']) => (step: Step) => step.f === f;

/** What a trigger is made of. Most events have several forms, as a fault or in a transaction. */
const events = {
  restart: (step: Step) => ['kill', 'stop', 'power'].includes(faultOf(step)),
  power: (step: Step) => faultOf(step) === 'power',
  pause: is('pause'),
  partition: is('partition'),
  compact: is('compact'),
  watch: is('watch'),
  revoke: is('leaseRevoke'),
  renew: is('leaseKeepAlive'),
  alarm: is('alarmRaise'),
  defragment: is('defragment'),
  hash: is('hashKv'),
  leasedPut: (step: Step) => hasOperation(step, 'put', 'lease'),
  putWithPrevious: (step: Step) => hasOperation(step, 'put', 'prevKv'),
  delete: (step: Step) => hasOperation(step, 'delete'),
  limit: (step: Step) => hasOperation(step, 'range', 'limit'),
  keysOnly: (step: Step) => hasOperation(step, 'range', 'keysOnly'),
};
type EventName = keyof typeof events;

const plain = { expected: '', actual: '' };

/** The stores share these few symptoms, so that two defects often have the same one. */
const symptoms = {
  wrong: ({ step }: Occasion): Failure => ({
    ...plain,
    kind: kinds.wrongResponse,
    symptom: 'wrong-revision',
    step,
  }),
  wrongByRequest: ({ step }: Occasion): Failure => ({
    ...plain,
    kind: kinds.wrongResponse,
    symptom: `rule:wrong ${step.f}`,
    step,
  }),
  missed: (): Failure => ({ ...plain, kind: findingKinds.missed, symptom: 'watch:missed' }),
  lost: (): Failure => ({ ...plain, kind: findingKinds.missing, symptom: 'missing-writes' }),
  diverged: (): Failure => ({ ...plain, kind: findingKinds.diverged, symptom: 'diverged:keys' }),
  exit: (): Failure => ({
    ...failureOfCrash({ process: 'm1', exit: 'SIGSEGV', reason: 'SIGSEGV', isPanic: false }),
  }),
  panic: ({ id }: Occasion): Failure =>
    failureOfCrash({
      process: 'm1',
      exit: 'exit code 2',
      isPanic: true,
      reason: 'panic: runtime error: invalid memory address or nil pointer dereference',
      function: `store.${'abcdefgh'[id]}`,
      line: `store.go:${id}`,
    }),
  timeout: (): Failure => ({
    ...plain,
    kind: findingKinds.hang,
    symptom: 'no-reads',
    needsRepeat: true,
    isTimeout: true,
  }),
};
export type SymptomName = keyof typeof symptoms;

/** These show only in the checks after the last step. */
const lateSymptoms: readonly SymptomName[] = ['missed', 'lost', 'diverged'];

export interface PlantedDefect {
  readonly id: number;
  /** The defect fires at the last of these events, if the others came before it in this order. */
  readonly trigger: readonly EventName[];
  /** The number of members chooses among them if the defect always fires, and else chance does. */
  readonly symptoms: readonly SymptomName[];
  /** The share of the runs in which it fires. */
  readonly rate: number;
}

interface Occasion {
  readonly id: number;
  readonly step: Step;
}

export const plantedDefects: fc.Arbitrary<Omit<PlantedDefect, 'id'>> = fc.record({
  trigger: fc.shuffledSubarray(Object.keys(events) as EventName[], { minLength: 1, maxLength: 3 }),
  symptoms: fc.shuffledSubarray(Object.keys(symptoms) as SymptomName[], {
    minLength: 1,
    maxLength: 2,
  }),
  rate: fc.constantFrom(1, 1, 1, 1, 1, 0.8, 0.5, 0.3),
});

/** Returns the indexes of the steps at which a trigger is complete. */
export function firingsIn({ steps }: Plan, { trigger }: PlantedDefect): readonly number[] {
  let count = 0;
  return [...steps.keys()].filter((at) => {
    if (!events[trigger[count]!](steps[at]!)) return false;
    if (count === trigger.length - 1) return true;
    count += 1;
    return false;
  });
}

/** Whether every plan that has the events of one defect has those of the other too. */
export function includesTrigger(one: PlantedDefect, other: PlantedDefect): boolean {
  const own = one.trigger.flatMap((name) => (name === 'power' ? [name, 'restart'] : name));
  return other.trigger.every((name) => own.includes(name));
}

/** What happens to the machine during a run of the tool, counted in runs of plans. */
export interface Weather {
  readonly deadline: number | undefined;
  /** If set, the search is breadth first, as with `--quick`, and shrinking should end by then. */
  readonly endOfShrinking?: number | undefined;
  readonly stall: { readonly from: number; readonly length: number } | undefined;
}

const RUNS_MAX = 200_000;

export class FakeStore {
  readonly stop = new AbortController();
  /** The failures that each defect has shown to the tool. */
  readonly seen = new Map<PlantedDefect, Map<string, Failure>>();
  runCount = 0;

  /** If two defects fire together, the earlier one in the list shows. */
  constructor(
    private readonly defects: readonly PlantedDefect[],
    readonly weather: Weather,
    private readonly random: Random,
  ) {}

  async run(plan: Plan, { isKnown, lastPhase }: RunOptions): Promise<CaseResult> {
    const { deadline = Infinity, stall } = this.weather;
    const number = ++this.runCount;
    await Promise.resolve();
    if (number > RUNS_MAX) throw new Error(`the job has run ${RUNS_MAX} plans, and does not end`);
    if (number > deadline) this.stop.abort(new Error('the deadline has passed'));
    this.stop.signal.throwIfAborted();
    const used = new Set(featuresOfCluster(plan.cluster));
    const counts = { answered: 1, compared: 1, denied: 0 };
    const result = { used, counts, lines: [], stepCount: plan.steps.length };
    if (stall && number >= stall.from && number < stall.from + stall.length) {
      const failure = { ...symptoms.timeout(), actual: 'a stall' };
      const ending = plan.steps.length > 0 ? { failure } : { doubt: 'the cluster did not start' };
      if (!ending.failure || !isKnown(failure, used))
        return { ...result, ...ending, phase: 'steps' };
    }
    const active = this.defects
      .filter(({ rate }) => this.random.chance(rate))
      .map((defect) => ({
        defect,
        name: this.symptomOf(defect, plan),
        at: firingsIn(plan, defect),
      }))
      .filter(({ at }) => at.length > 0);
    const endsWith = (step: Step, isDue: (one: (typeof active)[number]) => boolean) => {
      const { defect, name } = active.find(isDue) ?? {};
      if (defect === undefined || name === undefined) return undefined;
      const failure = { ...symptoms[name]({ id: defect.id, step }), actual: `defect ${defect.id}` };
      this.seen.set(
        defect,
        (this.seen.get(defect) ?? new Map<string, Failure>()).set(name, failure),
      );
      // As on a real cluster, a case can go on only after a wrong response or event.
      const canGoOn = ['api', 'events'].includes(failure.kind.category);
      return canGoOn && isKnown(failure, used) ? undefined : failure;
    };
    for (const [i, step] of plan.steps.entries()) {
      for (const name of featuresOfStep(step)) used.add(name);
      const failure = endsWith(
        step,
        ({ name, at }) => !lateSymptoms.includes(name) && at.includes(i),
      );
      if (failure) return { ...result, failure, phase: 'steps', stepCount: i + 1 };
    }
    if (lastPhase === 'steps') return { ...result, phase: 'steps' };
    for (const late of lateSymptoms) {
      const failure = endsWith(plan.steps[0]!, ({ name }) => name === late);
      if (failure) return { ...result, failure, phase: 'checks' };
    }
    return { ...result, phase: 'probes' };
  }

  private symptomOf({ symptoms: names, rate }: PlantedDefect, { cluster }: Plan): SymptomName {
    return rate < 1 ? this.random.pick(names) : names[cluster.members > 1 ? names.length - 1 : 0]!;
  }
}
