/**
 * Tells a row's own failure from a race. Rows run side by side, so a defect that needs concurrent
 * requests can show in any of them. Such a row passes alone, and then neither fails nor switches
 * off a feature.
 */
import { findingOf } from '../../../models';
import { kinds } from '../../plans/format/kinds';
import type { Incident } from '../../stage/supervisor';
import { topicOf } from './mismatches';
import type { Row } from './profiles';
import { API, RACE, signatureOfRow } from './results';
import type { Entry, Outcome } from './validation';

/** Returns nothing if the row could not run again. */
export type RunAlone = (row: Row) => Promise<Outcome | undefined>;

/** A failure that has nothing to do with concurrency may be absent from a run by chance. */
const PASSES_MIN = 4;

function causeOf([row, { mismatch }]: Entry): string {
  return mismatch ? topicOf(mismatch) : row.title;
}

function fieldOf({ mismatch }: Outcome): string {
  return mismatch?.field ?? 'response';
}

export class Races {
  /** The failures of the rows that have passed alone. */
  private readonly raced: Entry[] = [];
  private readonly steadyCauses = new Set<string>();
  private readonly tried = new WeakSet<Outcome['wire'] & object>();

  /** Runs the first suspect among these failed rows alone, and returns whether there was one. */
  async tryNext(failed: readonly Entry[], runAlone: RunAlone): Promise<boolean> {
    const suspect = failed.find((entry) => this.isSuspect(entry));
    if (suspect === undefined) return false;
    this.tried.add(suspect[1].wire!);
    if (await this.passesAlone(suspect, runAlone)) this.raced.push(suspect);
    else this.steadyCauses.add(causeOf(suspect));
    return true;
  }

  /** Drops the mismatches that a known race has left in a row which is about something else. */
  without([row, outcome]: Entry): Entry {
    if (!outcome.wasOverlapped || row.isConcurrent || !outcome.mismatches) return [row, outcome];
    const mismatches = outcome.mismatches.filter((one) => one.isOwn || !this.has(topicOf(one)));
    return [row, { ...outcome, mismatches }];
  }

  /** Returns the signatures of the rows that this concurrent row's race has made fail. */
  formerNamesOf([row, outcome]: Entry): readonly string[] {
    const alike = this.raced.filter(([, one]) => fieldOf(one) === fieldOf(outcome));
    return row.isConcurrent ? alike.map(([one]) => signatureOfRow(one)) : [];
  }

  /** Returns a finding for each race that none of these rows reports. */
  incidentsBeside(failed: readonly Entry[]): readonly Incident[] {
    const reported = failed.flatMap((entry) => this.formerNamesOf(entry));
    const open = this.raced.filter(([row]) => !reported.includes(signatureOfRow(row)));
    const byField = Map.groupBy(open, ([, outcome]) => fieldOf(outcome));
    return [...byField].map(([field, [first, ...others]]) => ({
      member: '',
      needsRestart: false,
      lines: [],
      finding: findingOf(
        { ...kinds.wrongResponse, category: 'reads' },
        {
          signature: `${API}:race:${field}`,
          aliases: [first!, ...others].map(([row]) => signatureOfRow(row)),
          traits: [RACE],
          title: 'A race: responses are wrong only beside concurrent requests',
          observed: `a race, as "${first![0].title}" passes alone; beside others, ${first![1].how}`,
          trigger: 'client',
        },
      ),
    }));
  }

  private has(cause: string): boolean {
    return this.raced.some((entry) => causeOf(entry) === cause);
  }

  /** A slow row mostly waits, so a failure of its own would hardly depend on other requests. */
  private isSuspect(entry: Entry): boolean {
    const [row, { result, wasOverlapped, mismatch, wire }] = entry;
    if (result !== 'wrong' || !wasOverlapped || row.isConcurrent) return false;
    const isOpen = !this.tried.has(wire!) && !this.steadyCauses.has(causeOf(entry));
    return isOpen && (!row.isSlow || mismatch !== undefined);
  }

  private async passesAlone(suspect: Entry, runAlone: RunAlone): Promise<boolean> {
    const [row, { mismatch }] = suspect;
    for (let left = this.has(causeOf(suspect)) ? 1 : PASSES_MIN; left > 0; left--) {
      const { result, mismatches = [] } = (await runAlone(row)) ?? {};
      const hasPassed = result === 'works' || result === 'differs';
      if (!hasPassed || mismatches.some(({ field }) => field === mismatch?.field)) return false;
    }
    return true;
  }
}
