/**
 * Records a build, and compares that with the record of another.
 *
 * Invariant: a change is listed only once a difference with its cause has recurred on new clusters.
 */
import type { TestedStore } from '../../../reports/defects/upstream';
import { isWithheld } from '../../../reports/verdict/vulnerability';
import { isFailedRow } from '../../../reports/result/apiRows';
import type { RecordSummary } from '../../../reports/result/changes';
import { sum } from '../../../src/base/helpers/lists';
import { counted } from '../../../src/base/helpers/words';
import {
  compareBuilds,
  hasRecurred,
  inBoth,
  type Compared,
  type Role,
  type Tallies,
} from '../../plans/triage/compareBuilds';
import type { Pair } from '../../plans/triage/sides';
import { ConcurrencyLimiter } from '../../time/schedule/limiter';
import type { Machine } from '../../time/machine';
import { settleAll } from '../../time/wait';
import { loadCache, saveCache } from './stored/cache';
import { changesOf, isOfVersion, type Change, type Decided } from './changes';
import { differencesOf, isOfData, untilDivergence, type Difference } from './differences';
import { keyOf, Recording, VARIES, type Part, type StoredPart, type StoredRecord } from './facts';
import { flagsPart, HELP } from './parts/flags';
import { rollsIn, UPGRADE } from './parts/upgrade';
import { forEachPart, Recorder } from './recorder';

export interface RecordOptions {
  readonly parts: readonly Part[];
  readonly target: Recorder;
  readonly baseline: Recorder | StoredRecord;
  readonly machine: Machine;
  /** Whether the caller reports the rows that fail the table itself. Default false. */
  readonly checksTable?: boolean;
  /** Whether a part that is not essential may start. It may have to wait. Default: each may. */
  readonly hasTime?: () => boolean | Promise<boolean>;
  /** The builds, whose known defects say which crashes are public. Default: none is. */
  readonly stores?: Pair<TestedStore>;
  readonly onProgress: (text: string) => void;
  /** Gets a line for each change, as soon as that is confirmed. */
  readonly onChange?: (line: string) => void;
}

export interface ComparedRecords {
  readonly changes: readonly Change[];
  readonly summary: RecordSummary;
  /** Why the comparison is incomplete, if it is. */
  readonly doubt: string | undefined;
}

interface Examination {
  /** The calls, rows and other subjects that differ in the first recordings of a part. */
  readonly subjects: ReadonlySet<string>;
  readonly done: Promise<readonly Decided[]>;
}

type Recorded = readonly [old: StoredPart, now: Recording];

/** The most runs on each build for a failure that does not show every time. */
const runLimits = { recurring: 60, proven: 12, unproven: 3 };

export function compareRecords(options: RecordOptions): Promise<ComparedRecords> {
  return new RecordComparison(options).run();
}

/** One sight proves a crash, a wrong row or a missing denial. A timeout may be the machine's. */
function provesItself({ fact: { kind, seen }, before, field }: Difference): boolean {
  const isLetIn = before['outcome'] === 'denied' && seen['outcome'] === 'served';
  return kind === 'crash' || isLetIn || (field === 'result' && seen['result'] === 'wrong');
}

/** Tells each build which flags the other has, so that neither gets one that the other lacks. */
async function shareFlags(target: Recorder, baseline: Recorder | StoredRecord): Promise<void> {
  if (!(baseline instanceof Recorder)) {
    target.otherFlags = baseline.get(flagsPart.name)?.facts.get(`${HELP}|`)?.seen;
    return;
  }
  // A build may accept a flag that only the help of the other lists, so each asks after the other.
  baseline.otherFlags = await target.flags();
  target.otherFlags = await baseline.flags();
  baseline.otherFlags = await target.flags();
}

/** A pass would otherwise rest on a small part of what the user has stored. */
function whyMostlyLeftOut(
  stored: StoredRecord,
  recorded: ReadonlyMap<Part, Recorded | undefined>,
): string | undefined {
  const countOf = (parts: readonly (StoredPart | undefined)[]): number =>
    sum(parts.map((part) => part?.facts.size ?? 0));
  const total = countOf([...stored.values()]);
  const used = countOf([...recorded.values()].map((pair) => pair?.[0]));
  if (2 * used >= total) return undefined;
  return `only ${used} of the ${total} stored observations can be compared; use --update-known`;
}

function topicOf({ fact, cause, direction, field }: Difference): string {
  return [fact.subject, cause, direction, fact.kind === 'metric' && field].join();
}

class RecordComparison {
  private readonly examinations: Examination[] = [];
  private readonly skipped: string[] = [];
  private readonly varying = new Set<string>();
  private readonly turns: ConcurrencyLimiter;
  /** The differences of the parts that are done, and the causes that were announced. */
  private readonly decided: Decided[] = [];
  private readonly announced = new Set<string>();
  private factCount = 0;
  private doubt: string | undefined;

  constructor(private readonly options: RecordOptions) {
    // The reruns of a stored record may be on a live cluster, which takes one at a time.
    this.turns = new ConcurrencyLimiter(
      options.machine,
      options.baseline instanceof Recorder ? 5 : 1,
    );
  }

  async run(): Promise<ComparedRecords> {
    const { parts, target, baseline, machine, onProgress } = this.options;
    if (parts.includes(flagsPart)) await shareFlags(target, baseline);
    const isLive = baseline instanceof Recorder;
    const known = isLive ? loadCache(baseline) : baseline;
    const cached = isLive ? parts.filter(({ name }) => known.has(name)).length : 0;
    target.otherRecord = known;
    const recorded = new Map<Part, Recorded | undefined>();
    let next = 0;
    const clusterCount = isLive && cached < parts.length / 2 ? 2 : 1;
    const untilExamined = () => Promise.allSettled(this.examinations.map(({ done }) => done));
    const work = async (part: Part): Promise<void> => {
      recorded.set(part, await this.record(part));
      onProgress(`recorded ${recorded.size} of ${parts.length} parts`);
      for (; recorded.has(parts[next]!); next++)
        this.follow(parts[next]!, recorded.get(parts[next]!));
    };
    await forEachPart(parts, { ...machine, clusterCount }, work, untilExamined).finally(
      untilExamined,
    );
    const decided = (await Promise.all(this.examinations.map(({ done }) => done))).flat();
    // Today's target is often tomorrow's baseline.
    if (isLive) for (const one of [target, baseline]) await saveCache(one, parts);
    const skipped = [...Map.groupBy(this.skipped, String)].map(([reason, { length }]) => ({
      reason,
      count: length,
    }));
    const { factCount: facts, varying } = this;
    const omitted = parts.filter((part) => !recorded.get(part)).map(({ name }) => name);
    const advice = isLive ? 'use more --minutes' : 'use --update-known';
    if (omitted.length > 0 && isLive)
      this.doubt ??= `${counted(omitted.length, 'part')} of the record had no time; ${advice}`;
    if (!isLive) this.doubt ??= whyMostlyLeftOut(baseline, recorded);
    if (facts === 0 && parts.length > 0 && decided.length === 0)
      this.doubt ??= 'no fact was recorded on both builds';
    const upgrade = await target.recorded(UPGRADE);
    return {
      changes: this.announce(decided, true),
      summary: {
        parts: parts.length - omitted.length,
        facts,
        varying: varying.size,
        skipped: skipped.sort((a, b) => b.count - a.count),
        ...(omitted.length > 0 && { omitted: { parts: omitted, advice } }),
        ...(cached > 0 && { cachedParts: cached }),
        ...(upgrade && { rolls: rollsIn(upgrade) }),
      },
      doubt: this.doubt,
    };
  }

  /** Returns the changes, and announces the new ones. A later part may still refute a fix. */
  private announce(decided: readonly Decided[], isFinal: boolean): readonly Change[] {
    const { stores, onChange } = this.options;
    const changes = changesOf(
      decided,
      (finding, side) => stores !== undefined && !isWithheld(finding, stores[side]),
    );
    for (const { title, trial, partOf, differences } of changes) {
      const { outcome = 'changed' } = trial ?? {};
      const isDue = ['changed', 'regression', isFinal && 'fixed'].includes(outcome) && !partOf;
      if (!isDue || differences.some(({ cause }) => this.announced.has(cause))) continue;
      for (const { cause } of differences) this.announced.add(cause);
      if (!isOfVersion(differences[0])) onChange?.(`${outcome.toUpperCase()}: ${title}`);
    }
    return changes;
  }

  /** Returns nothing if there is no time for the part, or if a stored record lacks it. */
  private async record(part: Part): Promise<Recorded | undefined> {
    const { target, baseline, hasTime = () => true } = this.options;
    if (!part.isEssential && !(await hasTime())) return undefined;
    if (baseline instanceof Recorder) {
      const [old, now] = await settleAll([baseline.first(part), target.first(part)]);
      return [old!, now!];
    }
    const old = baseline.get(part.name) ?? part.fromOlder?.(baseline);
    return old && [old, await target.first(part)];
  }

  /** A part waits for the earlier ones that differ alike, so that a change is confirmed once. */
  private follow(part: Part, recorded: Recorded | undefined): void {
    if (recorded === undefined) return;
    const differences = differencesOf(...recorded);
    const names = differences.map(({ fact, field }) =>
      fact.kind === 'row' ? field : fact.subject,
    );
    const earlier = this.examinations.filter(({ subjects }) =>
      names.some((name) => subjects.has(name)),
    );
    const done = Promise.all(earlier.map((one) => one.done)).then((decided) =>
      this.examine(part, recorded, differences, decided.flat()),
    );
    // `run` reports the error.
    done.catch(() => undefined);
    this.examinations.push({ subjects: new Set(names), done });
  }

  private async examine(
    part: Part,
    [old, now]: Recorded,
    differences: readonly Difference[],
    decided: readonly Decided[],
  ): Promise<readonly Decided[]> {
    const { options } = this;
    const confirmed = decided.filter(({ compared }) => compared?.outcome === 'only');
    const topics = new Set(
      confirmed.flatMap((one) => [topicOf(one), topicOf({ ...one, direction: 'neutral' })]),
    );
    const calls = confirmed.flatMap(({ fact }) => (fact.kind === 'call' ? fact.subject : []));
    const isListed = (one: Difference): boolean => topics.has(topicOf(one));
    const isReportedElsewhere = ({ fact, field, direction }: Difference): boolean => {
      if (fact.kind === 'row' && calls.includes(field)) return true;
      const isFailure = direction === 'worse' && field !== 'how' && failsTable(fact, now);
      return options.checksTable === true && (direction === 'old' || isFailure);
    };
    const found = untilDivergence(differences, isListed).filter((one) => !isReportedElsewhere(one));
    const tried = await this.confirm(
      part,
      old,
      found.filter((one) => !isListed(one)),
    );
    this.count(part, [old, now]);
    const own = [...untilDivergence(tried, () => true), ...found.filter(isListed)];
    this.decided.push(...own);
    if (tried.length > 0) this.announce(this.decided, false);
    return own;
  }

  private count(part: Part, [old, now]: Recorded): void {
    const shared = [...old.facts].filter(([key]) => now.facts.has(key));
    for (const [key, { seen }] of shared)
      if (Object.values(seen).includes(VARIES)) this.varying.add(key);
    this.factCount += shared.length;
    this.skipped.push(...now.skipped);
    const failure = now.failure ?? old.failure;
    if (failure === undefined) return;
    // A crash is compared by itself, and a part that the baseline cannot finish is a store's limit.
    const isExplained = old.failure !== undefined || now.incidents.length > 0;
    const isInconclusive =
      old instanceof Recording
        ? old.isInconclusive || now.isInconclusive
        : now.isInconclusive && now.failure !== old.failure;
    if (isExplained && !isInconclusive) this.skipped.push(`${part.name}: ${failure}`);
    else this.doubt ??= `"${part.name}" was not recorded: ${failure}`;
  }

  /** Returns the differences that recur, or that may be regressions. They share their reruns. */
  private async confirm(
    part: Part,
    old: StoredPart,
    suspects: readonly Difference[],
  ): Promise<readonly Decided[]> {
    const { target, baseline, onProgress } = this.options;
    const open = new Set(suspects);
    const reruns: Record<Role, Promise<StoredPart>[]> = { own: [], other: [] };
    const rerun = (role: Role, number: number): Promise<StoredPart> => {
      const recorder = role === 'own' ? target : baseline;
      if (!(recorder instanceof Recorder)) return Promise.resolve(old);
      return (reruns[role][number] ??= this.turns.take(() => {
        onProgress(`run ${number + 2} of "${part.name}", to see whether a difference recurs`);
        const facts = [...open].map(({ fact }) => fact);
        return recorder.record(part, facts.every(({ subject }) => subject) ? facts : undefined);
      }));
    };
    const decide = async (one: Difference): Promise<readonly Decided[]> => {
      const isOld = one.direction === 'old';
      const compared: Compared =
        isOld && one.fact.kind === 'crash'
          ? inBoth
          : await compareBuilds({
              again: async (role, number) => one.isShownIn(await rerun(role, number)),
              goesOn: (tallies) => this.goesOn(one, tallies),
              precedent: () => (isOld ? 'shown' : undefined),
            });
      open.delete(one);
      const { outcome, own, other } = compared;
      const mayBeWorse = isOld || one.direction === 'worse';
      const isUnrefuted = other.failures === 0 && own.failures === own.runs;
      if (
        outcome === 'only' ||
        (mayBeWorse && (provesItself(one) || isUnrefuted || (isOld && outcome)))
      )
        return [{ ...one, compared }];
      if (isUnrefuted && one.fact.step === undefined)
        this.doubt ??= `a difference in "${part.name}" could not be tried again`;
      this.varying.add(keyOf(one.fact));
      return [];
    };
    return (await settleAll(suspects.map(decide))).flat();
  }

  private goesOn(one: Difference, tallies: Tallies): boolean {
    const { own, other } = tallies;
    if (other.failures === 0 && own.failures === own.runs) return true;
    if (one.direction !== 'worse' && one.direction !== 'old') return false;
    if (provesItself(one))
      return own.runs < runLimits[hasRecurred(tallies) ? 'recurring' : 'proven'];
    // A stored record cannot show how often a response or an event of its build would be late too.
    const isSteady = isOfData(one) && !one.field.startsWith('events');
    if (other.failures > 0 || !(isSteady || this.options.baseline instanceof Recorder))
      return false;
    return own.runs < runLimits.unproven * (1 + own.failures);
  }
}

/** Whether a row, or a crash during the rows, is a failure of the conformance table. */
function failsTable({ kind, subject }: Difference['fact'], { validated }: Recording): boolean {
  if (validated === undefined) return false;
  const { findings, profile } = validated.table;
  return (
    kind === 'crash' || findings.some((row) => row.what === subject && isFailedRow(row, profile))
  );
}
