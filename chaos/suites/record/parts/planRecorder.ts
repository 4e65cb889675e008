/** Records the calls of a plan. A request that overlaps another, or meets a fault, is left out. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import type { WatchResponse } from '../../../../src/api';
import { sum } from '../../../../src/base/helpers/lists';
import { collectingTap, type WireCall } from '../../../../src/etcd/client/wireTap';
import { hasFault, requestOf, type Plan } from '../../../plans/format/plan';
import { mayWrite } from '../../../plans/execute/checking/expected';
import type { Observer, Execution } from '../../../plans/execute/execution';
import { isDisturbed } from '../../sampleCalls/admin';
import { keyOf, type Fact } from '../facts';
import { abridged, seenIn } from '../../sampleCalls/observe';
import { describePlanned } from '../../../plans/format/describe';

interface Sent {
  readonly request: string;
  readonly stepCount: number;
  readonly mayWrite: boolean;
}

/** A watch is complete once the store has sent nothing for this long. */
const QUIET_MS = 250;
const QUIET_TRIES = 10;

export class PlanRecorder implements Observer {
  private readonly calls: (Sent & { readonly call: WireCall })[] = [];
  /** The request that is being sent. The calls between requests only wait for the cluster. */
  private current: Sent | undefined;
  private stepCount = 0;

  constructor(
    private readonly plan: Plan,
    private readonly title: string,
  ) {}

  readonly tap = collectingTap(
    (call) => this.current && this.calls.push({ ...this.current, call }),
  );

  readonly around: Observer['around'] = (step, request, send) => {
    const { user = ROOT_ROLE } = step;
    const who = user === ROOT_ROLE ? '' : user === '' ? ' without a login' : ` as ${user}`;
    const text = abridged(describePlanned(requestOf(step))) + who;
    this.current = { request: text, stepCount: this.stepCount, mayWrite: mayWrite(request) };
    return send().finally(() => (this.current = undefined));
  };

  async beforeStep(index: number, execution: Execution): Promise<void> {
    const { steps } = this.plan;
    const [last, next] = [steps[index - 1], steps[index]];
    // Events arrive in the background, and must not race with a fault or with the end of the plan.
    const hasWatch = steps.slice(0, index).some(({ f }) => f === 'watch');
    const isCatchingUp = last?.f === 'watch' && last.value.revision;
    const endsWatch =
      next === undefined || hasFault(next) || next.f === 'unwatch' || next.f === 'close';
    if (isCatchingUp || (hasWatch && endsWatch)) await this.untilQuiet(execution);
    this.stepCount = Math.min(index + 1, steps.length);
  }

  /** Returns the facts in the order of the steps. The watches, which last to the end, come last. */
  facts(hasCrashed: boolean): readonly Fact[] {
    const facts = this.calls.flatMap((sent) => {
      const { call, stepCount } = sent;
      const isWatch = call.rpc === 'Watch';
      if (hasCrashed && (isWatch || isDisturbed(call) || stepCount === this.stepCount)) return [];
      return (isWatch ? watchesOf(call) : [call]).map((one) => this.factOf({ ...sent, call: one }));
    });
    const numbered = [...Map.groupBy(facts, keyOf).values()].flatMap((same) =>
      same.map((fact, i) => (i === 0 ? fact : { ...fact, form: `number ${i + 1}` })),
    );
    return numbered.sort((a, b) => a.step!.plan.steps.length - b.step!.plan.steps.length);
  }

  /** The request that was sent last, which a crash has followed. */
  get lastRequest(): Fact | undefined {
    const last = this.calls.at(-1);
    return last?.stepCount === this.stepCount ? this.factOf(last) : undefined;
  }

  private factOf({ call, request, stepCount, mayWrite: writes }: Sent & { call: WireCall }): Fact {
    const { plan, title } = this;
    const steps = call.rpc === 'Watch' ? plan.steps : plan.steps.slice(0, stepCount);
    return {
      kind: 'call',
      subject: call.rpc,
      conditions: [`at step ${stepCount} of ${title} (${request})`],
      seen: seenIn(call),
      step: { plan: { ...plan, steps }, mayWrite: writes },
    };
  }

  private async untilQuiet(execution: Execution): Promise<void> {
    const messageCount = (): number => sum(this.calls.map(({ call }) => call.messages.length));
    for (let tries = 0, count = -1; tries < QUIET_TRIES && count !== messageCount(); tries++) {
      count = messageCount();
      await execution.sleep(QUIET_MS);
    }
  }
}

/** Divides a stream into its watches. The progress of a whole stream depends on timing. */
function watchesOf(call: WireCall): readonly WireCall[] {
  const messages = (call.messages as readonly WatchResponse[]).filter(
    ({ created, canceled, watchId }) => created || canceled || watchId >= 0n,
  );
  const watches = Map.groupBy(messages, (one) => (one.created && one.canceled ? one : one.watchId));
  return watches.size === 0
    ? [call]
    : [...watches.values()].map((own) => ({ rpc: call.rpc, messages: own }));
}
