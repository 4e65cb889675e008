/**
 * Decides the rows of a table on one cluster, under a supervisor.
 *
 * Rows overlap, so that a slow store gets its table in time. A row is tried again alone if it got
 * no response, or ran beside a hang or a panic, or on a busy machine. Invariant: a hang or a panic
 * is blamed on a row only if the row causes it on a member that was just restarted, so it spoils no
 * other row. The timeout of a request counts only if it recurs while its row runs alone.
 */
import type { Script } from '../../../reports/result/runReport';
import { MachineBusy } from '../../time/clock';
import { proofs, confirmationStateOf, type Recurrence } from '../../plans/triage/confirmation';
import { stopReasonOf, type Stage } from '../../stage';
import { Supervisor, type Incident } from '../../stage/supervisor';
import { SETTLE_MS } from '../../cluster/targets/logs/survivedPanics';
import { pause } from '../../time/wait';
import type { Attempt, Attempts } from './attempts';
import { topicOf } from './mismatches';
import type { RowPlan } from './plans/shrinking';
import { TIMEOUT_MS } from './rowContext';
import type { Row } from './profiles';

export interface Outcome extends Attempt {
  /** The hang or crash that this row causes. */
  readonly incident?: Incident;
  /** Set if the row was waiting when the store hung, and could not be tried again. */
  readonly isUnproven?: true;
  /** Set if other rows ran beside it. */
  readonly wasOverlapped?: true;
  /** The smallest plan with its failure, if it has one. */
  readonly shrunk?: RowPlan;
  readonly script?: Script;
  /** An earlier row that fails with the same plan. */
  readonly sameAs?: Row;
  /** The signatures of the rows that earlier versions have blamed for its race. */
  readonly formerNames?: readonly string[];
}

export type Entry = readonly [Row, Outcome];

/** The next row starts when the last one has ended, or has taken this long. */
const OVERLAP_MS = 150;
const OVERLAPPING_MAX = 32;
/** No further row starts while this many have had no response since they began. */
const UNANSWERED_MAX = 4;
/** A panic may be noticed this long after the request that caused it. */
const PANIC_DELAY_MS = 500;
/** A mismatch is forgotten if this many further runs of its row lack it. */
const MISMATCH_TRIES = 3;
const supervision = { silenceMs: 10_000, restartsMax: 30 };

/** Whether a request got no response, so that the member may hang. */
function isSilent({ result, isLate }: Attempt): boolean {
  return result === 'noResponse' && !isLate;
}

export class Validation {
  readonly outcomes = new Map<Row, Outcome>();
  /** Set if a busy machine has left a row without a result. The other rows are still tested. */
  busyReason: string | undefined;
  /** The first occurrence of each hang or crash, by its signature. */
  private readonly incidents = new Map<string, Incident>();
  /** For each row that has got no response, whether that recurred in each of its runs alone. */
  private readonly timeouts = new Map<Row, Recurrence[]>();
  /** The topics of the mismatches that some row has shown twice. */
  private readonly recurring = new Set<string>();
  private readonly supervisor: Supervisor;
  /** Whether the store has had no row since its last restart. */
  private isFresh = false;
  private isPatient = false;
  private givenUpReason: string | undefined;

  constructor(
    private readonly stage: Stage,
    private readonly attempts: Attempts,
    private readonly onDecided?: (row: Row) => void,
  ) {
    this.supervisor = new Supervisor(stage, supervision);
  }

  /** Why the remaining rows are not tested, if they are not. */
  get stopReason(): string | undefined {
    const { signal } = this.stage.options;
    return signal?.aborted ? stopReasonOf(signal) : this.givenUpReason;
  }

  /** The hangs and crashes that no single row causes. */
  get otherIncidents(): readonly Incident[] {
    const blamed = [...this.outcomes.values()].map(({ incident }) => incident?.finding.signature);
    return [...this.incidents.values()].filter(
      ({ finding }) => !blamed.includes(finding.signature),
    );
  }

  /** Runs the harmless rows side by side, and then the others in turn. */
  async run(rows: readonly Row[], isPatient = false): Promise<void> {
    const isAlone = ({ mayDestroy, isSummary }: Row): boolean => Boolean(mayDestroy ?? isSummary);
    const queue = rows
      .filter((row) => !isAlone(row))
      .sort((a, b) => Number(b.isSlow ?? false) - Number(a.isSlow ?? false));
    this.isPatient = isPatient;
    while (queue.length > 0 && this.stopReason === undefined)
      for (const row of await this.runOverlapping(queue)) await this.runAlone(row);
    for (const row of rows.filter(isAlone)) await this.runAlone(row);
  }

  private async attempt(row: Row): Promise<Attempt> {
    const first = await this.attempts.run(row, this.isPatient);
    const mayPass = first.isOfSetUp && this.stopReason === undefined;
    return this.confirmed(row, mayPass ? await this.attempts.run(row, true) : first);
  }

  /** A rare race of the store can show in any row, so only a mismatch that recurs is the row's. */
  private async confirmed(row: Row, first: Attempt): Promise<Attempt> {
    const topicsOf = ({ mismatches = [] }: Attempt) => mismatches.map(topicOf);
    const seen = topicsOf(first);
    const isOpen = (topic: string): boolean => !this.recurring.has(topic);
    // A concurrent row is about a race, so one mismatch proves its defect.
    if (row.isConcurrent || !seen.some(isOpen)) return first;
    let last = first;
    for (let tries = 0; tries < MISMATCH_TRIES && seen.some(isOpen); tries++) {
      last = await this.attempts.run(row, this.isPatient);
      if (this.stopReason !== undefined) return first;
      for (const topic of topicsOf(last)) if (seen.includes(topic)) this.recurring.add(topic);
      seen.push(...topicsOf(last));
    }
    const once = first.mismatches!.find((one) => isOpen(topicOf(one)));
    if (once === undefined) return first;
    const mismatches = last.mismatches?.filter((one) => !isOpen(topicOf(one))) ?? [];
    return { how: `only once, ${once.how}`, ...last, mismatches };
  }

  /** Runs queued rows until a member fails, and returns the rows that this leaves in doubt. */
  private async runOverlapping(queue: Row[]): Promise<readonly Row[]> {
    const { attempts, supervisor } = this;
    const running = new Set<Promise<void>>();
    /** The rows that have ended, but whose results trouble could still turn out to explain. */
    const recent = new Map<Row, Outcome & { readonly endMs: number }>();
    /** When the last row began that got all its responses. The store was alive until then. */
    let aliveMs = 0;
    const hadSilence = (): boolean =>
      [...recent.values()].some((attempt) => isSilent(attempt) || attempt.isBusy);
    const isTroubled = (): boolean => supervisor.hasNewCrash || hadSilence();
    const isOverlapped = queue.length > 1;
    this.isFresh = false;
    attempts.unansweredCount = 0;
    while (!isTroubled() && queue.length + running.size > 0 && this.stopReason === undefined) {
      const startMs = performance.now();
      for (const [row, attempt] of recent) {
        const { result, endMs } = attempt;
        if (startMs - endMs < PANIC_DELAY_MS || (result !== 'works' && endMs > aliveMs)) continue;
        recent.delete(row);
        this.decide(row, attempt);
      }
      const hasRoom = running.size < OVERLAPPING_MAX && attempts.unansweredCount < UNANSWERED_MAX;
      const row = hasRoom || running.size === 0 ? queue.shift() : undefined;
      const ended: Promise<void> | undefined =
        row &&
        this.attempt(row).then((attempt) => {
          running.delete(ended!);
          if (isSilent(attempt)) this.timeouts.set(row, []);
          if (['works', 'differs', 'unsupported'].includes(attempt.result))
            aliveMs = Math.max(aliveMs, startMs);
          recent.set(row, {
            ...attempt,
            ...(isOverlapped && { wasOverlapped: true }),
            endMs: performance.now(),
          });
        });
      if (ended) running.add(ended);
      await Promise.race([...(ended ? [ended] : []), pause(OVERLAP_MS)]);
    }
    await Promise.all(running);
    const hasCrashed = (await this.inspect()).some(
      ({ finding, needsRestart }) => needsRestart && finding.crash,
    );
    const isDoubtful = ({ result, isLate }: Attempt): boolean =>
      hasCrashed || (result !== 'works' && ((hadSilence() && !isLate) || this.isFresh));
    for (const [row, attempt] of recent) if (!isDoubtful(attempt)) this.decide(row, attempt);
    const doubtful = [...recent].filter(([, attempt]) => isDoubtful(attempt));
    // Without a restart, nothing more can be learned about the request that was first left waiting.
    const first = doubtful.find(([, attempt]) => isSilent(attempt));
    if (first && this.givenUpReason !== undefined)
      this.decide(first[0], { ...first[1], isUnproven: true });
    return doubtful.map(([row]) => row);
  }

  async runAlone(row: Row): Promise<void> {
    while (this.stopReason === undefined) {
      const wasFresh = this.isFresh;
      const startMs = performance.now();
      this.isFresh = false;
      const attempt = await this.attempt(row);
      const tookMs = performance.now() - startMs;
      // The race detector reports each race once, at whichever request happens to meet it.
      const incident = (await this.inspect()).find(({ needsRestart }) => needsRestart);
      // The members have responded to the supervisor, which is the control.
      if (this.needsRerun(row, attempt) && incident === undefined) continue;
      if (incident === undefined) return this.decide(row, attempt);
      if (!wasFresh && this.givenUpReason === undefined) continue;
      const { crash, observed } = incident.finding;
      // A store that freezes a while after each start must not have that blamed on a slow row.
      if (await this.failsWhenIdle(crash ? tookMs : tookMs - TIMEOUT_MS))
        return this.decide(row, { result: 'notTested', how: `even without this row, ${observed}` });
      const result = crash ? 'wrong' : 'noResponse';
      return this.decide(row, { result, how: observed, incident });
    }
  }

  private needsRerun(row: Row, attempt: Attempt): boolean {
    if (!isSilent(attempt)) return false;
    const recurrences = this.timeouts.get(row)?.concat(true) ?? [];
    this.timeouts.set(row, recurrences);
    return confirmationStateOf(proofs.timeoutOfRow, recurrences) === 'alone';
  }

  /** Whether the store also fails if it only gets the supervisor's requests for this long. */
  private async failsWhenIdle(ms: number): Promise<boolean> {
    if (!this.isFresh) return false;
    await pause(ms + PANIC_DELAY_MS, this.stage.signal);
    return (await this.inspect()).some(({ needsRestart }) => needsRestart);
  }

  /** Returns the incidents since the last call, and restarts the members that they have harmed. */
  private async inspect(): Promise<readonly Incident[]> {
    const { supervisor, stage } = this;
    // The first look at the logs starts the time in which a report may be completed.
    if (!supervisor.hasNewCrash) await pause(SETTLE_MS + 10, stage.signal);
    const incidents = await supervisor.inspect().catch((error: Error) => {
      if (!(error instanceof MachineBusy)) throw error;
      this.givenUpReason = error.message;
      return [];
    });
    const [first] = incidents;
    if (first === undefined) return [];
    for (const incident of incidents)
      if (!this.incidents.has(incident.finding.signature))
        this.incidents.set(incident.finding.signature, incident);
    if (!(await supervisor.recover(incidents)))
      this.givenUpReason = `the store did not come back: ${first.finding.observed}`;
    else this.isFresh = incidents.some(({ needsRestart }) => needsRestart);
    return incidents;
  }

  /** Reports what requests other than those of rows have done, and restarts the members. */
  async recover(): Promise<void> {
    await this.inspect();
  }

  private decide(row: Row, outcome: Outcome): void {
    // A request that the end of the run has cut off says nothing about the store.
    if (this.stage.signal.aborted && outcome.result !== 'works') return;
    if (outcome.isBusy) {
      this.busyReason = outcome.how;
      return;
    }
    this.outcomes.set(row, outcome);
    this.onDecided?.(row);
  }
}
