/** One run of a sequence: it sends requests through its sandbox, and keeps their trace. */
import type { Ok, RequestOutcome } from '../../../src/client';
import type { EtcdRequest, OutputOf, RangeOutput, RequestOf } from '../../../src/history';
import type { ResponseDiff, SequenceFailure } from './difference';
import type { Sandbox } from './sandbox';
import { describeStep, type Sequence, type SequenceStep } from '../../plans/draw/sequences';
import { NoResponse, type SearchedStore } from './store';

/** Sends the steps, and returns the first wrong response. @throws NoResponse */
export type RunSequence = (trial: Trial, steps: Sequence) => Promise<ResponseDiff | undefined>;

/** Says why a sequence is run again. */
export interface Rerun {
  /** The failure that is being shrunk. */
  readonly shrinks?: SequenceFailure;
  /** The key prefix, if the run confirms a failure in an empty store. */
  readonly prefix?: string;
  /** To find the cause of a crash, wait for one after each request except for this many. */
  readonly uncheckedRequests?: number;
}

export class Trial {
  readonly lines: string[] = [];
  readonly sent: SequenceStep[] = [];
  /** Requests that the store rejected as unsupported. */
  readonly unsupported: string[] = [];
  /** How many keys were verified, by the name of that evidence. */
  readonly seen: Record<string, number> = {};
  requestCount = 0;

  /** `leftOut` names the comparisons that are skipped because of a known defect. */
  constructor(
    readonly store: SearchedStore,
    readonly sandbox: Sandbox,
    readonly leftOut: ReadonlySet<string> = new Set(),
    readonly rerun: Rerun = {},
  ) {}

  get isConfirmation(): boolean {
    return this.rerun.prefix !== undefined;
  }

  /** Counts a request and returns its member. Each goes to the next, so all must respond alike. */
  nextMember(): number {
    return this.requestCount++ % this.store.members.length;
  }

  send<R extends EtcdRequest>(
    request: R,
    member: number,
  ): Promise<RequestOutcome<OutputOf<R['f']>>> {
    return this.store.client.send(request, this.sandbox.optionsFor(member));
  }

  async read(request: RequestOf<'range'>, member: number): Promise<Ok<RangeOutput>> {
    const outcome = await this.send(request, member);
    if (outcome.type !== 'ok') throw NoResponse.of(outcome);
    return outcome;
  }

  record(step: SequenceStep, member?: number, isConcurrent = false): void {
    const name = member === undefined ? 'all members' : this.store.members[member]!;
    const where = isConcurrent ? `${name}, concurrently` : name;
    this.sent.push(step);
    this.lines.push(`${where}: ${describeStep(this.sandbox.withSentRevisions(step))}`);
  }

  recordResponse(text: string): undefined {
    this.lines.push(`${this.lines.pop()} -> ${text}`);
  }

  /** Removes the last recorded step, which the store did not apply. */
  dropLast(): undefined {
    this.sent.pop();
    this.lines.pop();
  }

  /** Throws if a member has crashed, which can happen just after it responds. */
  async assertAlive(): Promise<void> {
    const isChecked = this.requestCount > (this.rerun.uncheckedRequests ?? Infinity);
    if (isChecked && (await this.store.waitForExit())) throw new NoResponse('a member crashed');
  }

  restart(): Promise<void> {
    this.record({ f: 'restart' });
    return this.store.restart(this.rerun.shrinks?.shows === 'hang');
  }
}
