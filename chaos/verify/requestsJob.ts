/** The random requests of `verify`, as a job for the scheduler. */
import type { CheckResult } from '../../reports';
import { describeInternalError, isInternalError } from '../../src/basics/internalError';
import { NOT_SENT_BY_KUBERNETES, profiles } from '../profile';
import type { Job, Slot } from '../schedule/job';
import type { Scheduler } from '../schedule/scheduler';
import { agreementCheck, responsesCheck } from '../searches/requests/checks';
import { checkRequests } from '../searches/requests/requests';
import { inconclusiveResults, skippedResults } from '../searches/requests/results';
import { withoutUsers } from '../targets/makeTarget';
import { isNothing, type Amount } from './amounts';
import type { ApiJob } from './apiJob';
import { flawsIn, sequencesIn } from './leads';
import type { PartOptions } from './options';

/** The usual time of all searches, for each sequence that is compared with the model. */
const SEQUENCE_SECONDS = 0.5;
/** Restarts and shrinking roughly double a time that the user gave. */
const TIME_FACTOR = 2;
/** The share of a comparison's deadline for the random requests. One workload waits for them. */
const DEADLINE_SHARE = 0.2;

/** In a comparison, each failure costs runs on both builds, so a count may never be reached. */
function amountOf({ amounts: { requests }, deadlineSeconds, earlier }: PartOptions): Amount {
  const isTimed = deadlineSeconds !== undefined && earlier?.otherBuild && 'count' in requests;
  return isTimed ? { seconds: DEADLINE_SHARE * deadlineSeconds } : requests;
}

export class RequestsJob {
  /** The job; undefined if there is nothing to run. */
  readonly job: Job | undefined;
  private finished: readonly CheckResult[] | undefined;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly options: PartOptions,
    private readonly api: ApiJob,
    after?: Job,
  ) {
    const { profile = 'etcd' } = options;
    const amount = amountOf(options);
    if (!profiles[profile].usesFullApi) this.finished = skippedResults(NOT_SENT_BY_KUBERNETES);
    else if (isNothing(amount)) this.finished = skippedResults('this part was not requested');
    else {
      const seconds =
        'count' in amount ? amount.count * SEQUENCE_SECONDS : amount.seconds * TIME_FACTOR;
      this.job = {
        name: 'requests',
        kind: 'generated',
        part: 'requests',
        isFirstSlice: true,
        seconds,
        after,
        run: (slot) => this.run(slot),
      };
      scheduler.add(this.job);
    }
  }

  get results(): readonly CheckResult[] {
    const checks = [responsesCheck, agreementCheck];
    return this.finished ?? checks.map((check) => this.scheduler.leftOutResult(check, 'requests'));
  }

  /** Whether a request made the replicas diverge. */
  get hasDiverged(): boolean {
    return this.results.some(
      ({ id, verdict }) => verdict === 'fail' && id.startsWith(agreementCheck.id),
    );
  }

  private async run({ signal, report, turn }: Slot): Promise<void> {
    const { options } = this;
    try {
      this.finished = await checkRequests({
        ...options,
        target: withoutUsers(options.target),
        amount: amountOf(options),
        leads: sequencesIn(this.api.outcomes),
        flaws: flawsIn(this.api.outcomes),
        turn,
        signal,
        progress: { update: report, line: (text) => options.progress.line(text) },
        onResults: (results) => options.announce('requests', results),
      });
    } catch (error) {
      // If the target cannot start at all, the error of the first workload ends the run.
      this.finished = inconclusiveResults(
        isInternalError(error) ? describeInternalError(error) : (error as Error).message,
      );
    }
  }
}
