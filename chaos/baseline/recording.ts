/**
 * Records the calls of a plan as they were on the wire. The plan goes on after every failure, so
 * the model excuses nothing. A request that overlaps another, or that meets a fault, is left out.
 */
import { crc32 } from 'node:zlib';

import type { Crash } from '../../models';
import { ROOT_ROLE } from '../../models/etcd/permissions';
import { addTo, groupBy } from '../../src/basics/lists';
import { plainMessage, type Failure } from '../../src/client';
import { rpcOf, type WireTap } from '../../src/client/wireTap';
import { hasFault, requestOf, type Plan } from '../plans/format/plan';
import { describePlanned } from '../plans/format/traits';
import { mayWrite } from '../plans/run/expected';
import type { Ground } from '../plans/run/ground';
import type { Observer, Scene } from '../plans/run/scene';

export type Message = Readonly<Record<string, unknown>>;

/** The result of one call, or all that one watch got. */
export interface Observation {
  readonly rpc: string;
  /** The request, for people. */
  readonly request: string;
  /** How many steps of the plan it takes to see this. */
  readonly stepCount: number;
  readonly mayWrite: boolean;
  /** `served`, or the gRPC code of the error. */
  readonly outcome: string;
  /** The fields of the response, and the text of an error as `error`. */
  readonly fields: Message;
}

export interface Recording {
  /** The observations in their order, by a key that is the same in every run of the plan. */
  readonly observations: ReadonlyMap<string, Observation>;
  readonly lines: readonly string[];
  readonly crash?: Crash | undefined;
  /** Why the plan did not run to its end, if no member crashed. */
  readonly doubt?: string | undefined;
}

interface Call extends Omit<Observation, 'outcome' | 'fields'> {
  readonly messages: Message[];
  error?: Failure | undefined;
}

/** A watch is complete once the store has sent nothing for this long. */
const QUIET_MS = 300;
const QUIET_TRIES = 10;
/** A longer value is compared by its checksum. */
const TEXT_LENGTH_MAX = 200;

/** With `pauseMs`, the last step is sent late, which shows the fields that depend on time. */
export async function record(ground: Ground, plan: Plan, pauseMs = 0): Promise<Recording> {
  const recorder = new Recorder(plan, pauseMs);
  const { failure, doubt, lines } = await ground.run(plan, {
    isKnown: () => true,
    lastPhase: 'steps',
    observer: recorder,
  });
  const crash = failure?.crash;
  return {
    observations: recorder.observations,
    lines,
    crash,
    doubt: doubt ?? (crash ? undefined : failure?.actual),
  };
}

class Recorder implements Observer {
  private readonly calls = new Map<string, Call[]>();
  /** The request that is being sent. The calls between requests only wait for the cluster. */
  private current: (Omit<Call, 'rpc' | 'messages'> & { readonly key: string }) | undefined;
  private messageCount = 0;
  private stepCount = 0;

  constructor(
    private readonly plan: Plan,
    private readonly pauseMs: number,
  ) {}

  readonly tap: WireTap = ({ path }) => {
    if (this.current === undefined) return undefined;
    const rpc = rpcOf(path);
    const key = `${this.current.key} ${rpc}`;
    const call: Call = { ...this.current, rpc, messages: [] };
    addTo(this.calls, key, call);
    return {
      onRequest: () => undefined,
      onResponse: (message) => {
        this.messageCount += 1;
        call.messages.push(abridged(plainMessage(message)) as Message);
      },
      // Our own client cancels the streams that it no longer needs.
      onEnd: (error) => (call.error = error?.code === 'cancelled' ? undefined : error),
    };
  };

  get observations(): Recording['observations'] {
    const entries = [...this.calls].flatMap(([key, calls]) =>
      calls.flatMap((call, i) =>
        observationsOf(call, this.stepCount).map(
          ([part, one]) => [`${key} ${i} ${part}`, one] as const,
        ),
      ),
    );
    return new Map(entries);
  }

  readonly around: Observer['around'] = (step, request, send) => {
    const { stepCount } = this;
    const { user = ROOT_ROLE } = step;
    const who = user === ROOT_ROLE ? '' : user === '' ? 'without a login: ' : `as ${user}: `;
    const key = `${stepCount} ${who}${describePlanned(requestOf(step))}`;
    this.current = {
      key,
      request: who + describePlanned(request),
      stepCount,
      mayWrite: mayWrite(request),
    };
    return send().finally(() => (this.current = undefined));
  };

  async beforeStep(index: number, scene: Scene): Promise<void> {
    const { steps } = this.plan;
    const [last, next] = [steps[index - 1], steps[index]];
    // Events arrive in the background, and must not race with a fault or with the end of the plan.
    const hasWatch = steps.slice(0, index).some(({ f }) => f === 'watch');
    const isCatchingUp = last?.f === 'watch' && last.value.revision;
    if (isCatchingUp || (hasWatch && (next === undefined || hasFault(next))))
      await this.untilQuiet(scene);
    if (index === steps.length - 1) await scene.sleep(this.pauseMs);
    this.stepCount = Math.min(index + 1, steps.length);
  }

  private async untilQuiet(scene: Scene): Promise<void> {
    for (let tries = 0, count = -1; tries < QUIET_TRIES && count !== this.messageCount; tries++) {
      count = this.messageCount;
      await scene.sleep(QUIET_MS);
    }
  }
}

function observationsOf(
  { messages, error, ...call }: Call,
  stepCount: number,
): readonly (readonly [string, Observation])[] {
  const ending = { ...call, outcome: error?.code ?? 'served' };
  const text = error && { error: error.error };
  if (call.rpc !== 'Watch') {
    const fields = messages.length > 1 ? { messages } : messages[0];
    return [['', { ...ending, fields: { ...fields, ...text } }]];
  }
  // How a store batches events and when it reports progress depends on timing.
  const byWatch = groupBy(messages, ({ watchId = 0 }) => JSON.stringify(watchId));
  const watches = [...byWatch].map(([id, own]) => {
    const events = own.flatMap(({ events: some = [] }) => some as Message[]);
    const [creation, cancellation] = ['created', 'canceled'].map((name) =>
      own.find((one) => one[name]),
    );
    const fields = { ...cancellation, ...creation, events };
    return [
      id,
      { ...call, request: `watch ${id} of a stream`, stepCount, outcome: 'served', fields },
    ] as const;
  });
  return [
    ['', { ...ending, stepCount, fields: { ...text, watches: [...byWatch.keys()] } }],
    ...watches,
  ];
}

function abridged(value: unknown): unknown {
  if (typeof value === 'string' && value.length > TEXT_LENGTH_MAX)
    return `<${value.length} characters, checksum ${crc32(value).toString(16)}>`;
  if (Array.isArray(value)) return value.map(abridged);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, abridged(field)]));
}
