/**
 * Notices a store that responds so rarely that it is hung for its clients, although each rare
 * response ends a silence. Only requests and responsive time without a fault count.
 */
import { groupDigits } from '../../../reports';
import { RESPONSE_SHARE_MIN } from '../../../reports/result/evidence';
import { ResponsiveTime } from '../../time/clock';
import { isHeldBack } from '../../time/quiet';

export interface RequestCounts {
  readonly answered: number;
  readonly unanswered: number;
}

/** Fewer requests without a response than this are what an election may cost. */
const UNANSWERED_MIN = 20;

export function areFewAnswered({ answered, unanswered }: RequestCounts): boolean {
  return answered < RESPONSE_SHARE_MIN * (answered + unanswered);
}

export class Starvation implements Disposable {
  isFaultActive = false;
  private readonly time = new ResponsiveTime({
    isStopped: () => this.isFaultActive || isHeldBack(),
  });
  /** The requests since the store last served a fair share of them. */
  private recent: RequestCounts = { answered: 0, unanswered: 0 };
  private total = this.recent;

  /** Takes the counts of all requests so far. */
  update({ answered, unanswered }: RequestCounts): void {
    const { recent, total } = this;
    this.total = { answered, unanswered };
    if (this.isFaultActive) return;
    this.recent = {
      answered: recent.answered + answered - total.answered,
      unanswered: recent.unanswered + unanswered - total.unanswered,
    };
    if (!areFewAnswered(this.recent)) this.restart();
  }

  restart(): void {
    this.recent = { answered: 0, unanswered: 0 };
    this.time.restart();
  }

  /** Describes the starvation, if it has lasted this long. */
  describe(limitMs: number): string | undefined {
    const { answered, unanswered } = this.recent;
    const { elapsedMs } = this.time;
    if (elapsedMs < limitMs || unanswered < UNANSWERED_MIN) return undefined;
    const counts = `${groupDigits(answered)} of ${groupDigits(answered + unanswered)} requests`;
    return `only ${counts} got a response in ${Math.round(elapsedMs / 1_000)} s without a fault`;
  }

  [Symbol.dispose](): void {
    this.time[Symbol.dispose]();
  }
}
