/**
 * Follows the defects of one target from night to night, by their names and never by their checks.
 *
 * A defect is new if no earlier night had it, or if its size has more than doubled. A night that
 * does not meet it proves nothing: only a replay of its plan makes it fixed, and then it is new
 * again if it returns.
 */
import { firstResult } from '../../src/base/helpers/lists';
import type { Replay } from '../result/changes';
import { checkIdOf, splitCheckName } from '../result/checkNames';
import { currentName } from '../defects/upstream';
import { isOfOwnData } from '../result/drills';
import {
  certainNamesOf,
  defectNamesIn,
  formerNamesOf,
  withoutFormer,
} from '../verdict/known/knownFailures';
import type { PropertyResult } from '../result/runReport';
import type { StoredRun } from '../result/storedRuns';
import { OpenDefects } from './openDefects';

/** Nightly results of a check, worst first. `broken` is a defect that an earlier night had. */
export const nightStates = ['new', 'broken', 'unknown', 'known', 'ok', 'skipped'] as const;

export type NightState = (typeof nightStates)[number];

/** One result of a check in the night with this index. */
export interface NightResult {
  readonly night: number;
  readonly target: string;
  readonly promise: string;
  readonly property: PropertyResult;
  readonly run: StoredRun;
}

interface NightRecord {
  /** A failure for each name of a defect. */
  readonly failures: ReadonlyMap<string, NightResult>;
  /** The tests that passed or failed. */
  readonly tests: ReadonlySet<string>;
  readonly fixed: readonly Replay[];
}

export class DefectHistory {
  private readonly records = new Map<number, NightRecord>();
  private readonly names = new Map<NightResult, readonly string[]>();
  private readonly firstSightings = new Set<NightResult>();

  /** `results` begins with the oldest night. */
  constructor(results: readonly NightResult[]) {
    for (const [run, ofRun] of Map.groupBy(results, (result) => result.run)) {
      const names = defectNamesIn(run, certainNamesOf);
      for (const result of ofRun) this.names.set(result, names.get(result.property) ?? []);
    }
    const open = new OpenDefects();
    for (const [night, ofNight] of Map.groupBy(results, (result) => result.night))
      this.addNight(night, ofNight, open);
  }

  stateOf(result: NightResult): NightState {
    const { verdict, known, trial } = result.property;
    if (verdict !== 'fail') return verdict;
    if (known !== undefined) return 'known';
    // The job would otherwise pass on the second night, and accept the build with its regression.
    if (trial?.outcome === 'regression' && result.run.baseline?.sinceAccepted) return 'new';
    // A problem of the backup or the live cluster fails every night until it is solved.
    return this.firstSightings.has(result) || isOfOwnData(result.run) ? 'new' : 'broken';
  }

  /** Returns the state of a failure's defect in these nights; `ok` if its test did not meet it. */
  statesOf(failure: NightResult, nights: readonly number[]): readonly (NightState | undefined)[] {
    const names = this.names.get(failure)!;
    const test = testOf(failure);
    return nights.map((night) => {
      if (night === failure.night) return this.stateOf(failure);
      const { failures, tests } = this.records.get(night) ?? {};
      const same = firstResult(names, (name) => failures?.get(name));
      if (same !== undefined) return this.stateOf(same);
      return tests?.has(test) ? 'ok' : undefined;
    });
  }

  fixedIn(night: number): readonly Replay[] {
    return this.records.get(night)?.fixed ?? [];
  }

  private addNight(night: number, results: readonly NightResult[], open: OpenDefects): void {
    for (const result of results) {
      const isOld = open.covers(this.names.get(result)!, result.property.finding);
      if (!isOld) this.firstSightings.add(result);
    }
    const failures = new Map(
      results.flatMap((one) => this.names.get(one)!.map((name) => [name, one] as const)),
    );
    const decided = results.filter(({ property }) => ['ok', 'fail'].includes(property.verdict));
    // The replays of a report of several targets do not say which of them they ran on.
    const runs = new Set(results.flatMap(({ run, target }) => (run.label === target ? run : [])));
    const replays = [...runs]
      .flatMap((run) => run.replays ?? [])
      .map((replay) => ({ ...replay, names: replay.names.map(currentName) }));
    const remaining = replays.flatMap(({ outcome, names }) => (outcome === 'fixed' ? [] : names));
    const isGone = (name: string): boolean => !failures.has(name) && !remaining.includes(name);
    const fixed = replays.filter(
      ({ names }) => names.every(isGone) && names.some((one) => open.has(one)),
    );
    const distinct = [...new Map(fixed.map((one) => [one.names[0], one])).values()];
    this.records.set(night, { failures, tests: new Set(decided.map(testOf)), fixed: distinct });
    for (const name of fixed.flatMap(({ names }) => names)) open.delete(name);
    const properties = results.map(({ property }) => property);
    open.markRenamed(properties.flatMap(({ finding }) => formerNamesOf(finding)));
    for (const name of withoutFormer([...failures.keys()], properties)) {
      const own = results.filter((result) => this.names.get(result)!.includes(name));
      open.add(
        name,
        own.flatMap(({ property }) => property.finding ?? []),
      );
    }
  }
}

/** Names a check without the number that it got from the order of discovery. */
function testOf({ promise, property }: NightResult): string {
  return `${splitCheckName(promise).part} ${checkIdOf(property)}`;
}
