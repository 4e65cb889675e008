/**
 * Sends the steps of a plan one after the other, and records every call as it was on the wire.
 * No model judges the responses, so nothing is excused, and a call that is retried is recorded too.
 */
import { crc32 } from 'node:zlib';

import type { Crash } from '../../models';
import { ROOT_ROLE } from '../../models/etcd/permissions';
import { groupBy } from '../../src/basics/lists';
import { isInternalError } from '../../src/basics/internalError';
import { plainMessage, type Failure } from '../../src/client';
import { rpcOf, type WireTap } from '../../src/client/wireTap';
import { mapFields, op } from '../../src/history';
import {
  isOpaque,
  isRequest,
  requestOf,
  type Plan,
  type RequestStep,
  type Step,
} from '../plans/format/plan';
import { preconditionsOf } from '../plans/format/preconditions';
import { isEtcdRequest } from '../plans/format/requestShapes';
import { describeCluster, describePlanned } from '../plans/format/traits';
import { Background } from '../plans/run/background';
import { mayWrite } from '../plans/run/expected';
import { CaseFailure } from '../plans/run/failure';
import type { Ground } from '../plans/run/ground';
import { Members } from '../plans/run/members';
import type { Scene } from '../plans/run/scene';
import { Watches } from '../plans/run/watches';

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

const REQUEST_MS = 5_000;
/** A watch is complete once the store has sent nothing for this long. */
const QUIET_MS = 300;
const QUIET_TRIES = 10;
/** A longer value is compared by its checksum. */
const TEXT_LENGTH_MAX = 200;

/** With `pauseMs`, the last step is sent late, which shows the fields that depend on time. */
export async function record(ground: Ground, plan: Plan, pauseMs = 0): Promise<Recording> {
  const recorder = new Recorder(plan, pauseMs);
  const { failure, doubt, lines } = await ground.run(plan, {
    isKnown: () => false,
    tap: recorder.tap,
    runner: (_, scene, { limits }) => recorder.run(scene, limits.txnOps),
  });
  const crash = failure?.crash;
  return {
    observations: recorder.observations,
    lines,
    crash,
    doubt: doubt ?? (crash ? undefined : failure?.actual),
  };
}

class Recorder {
  readonly observations = new Map<string, Observation>();
  private readonly calls = new Map<string, Call>();
  /** The request that is being sent. The calls between requests only wait for the cluster. */
  private current: (Omit<Call, 'rpc' | 'messages'> & { readonly key: string }) | undefined;
  private requestCount = 0;
  private messageCount = 0;
  private stepCount = 0;
  private revision = 1;
  private readonly created = new Set<string>();

  constructor(
    private readonly plan: Plan,
    private readonly pauseMs: number,
  ) {}

  readonly tap: WireTap = ({ path }) => {
    if (this.current === undefined) return undefined;
    const rpc = rpcOf(path);
    let key = `${this.current.key} ${rpc}`;
    while (this.calls.has(key)) key += ' again';
    const call: Call = { ...this.current, rpc, messages: [] };
    this.calls.set(key, call);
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

  async run(scene: Scene, txnOps: number): ReturnType<Ground['run']> {
    using watches = new Watches(scene);
    const { lines, used } = scene;
    const result = {
      stepCount: 0,
      phase: 'steps',
      lines,
      used,
      counts: { answered: 0, compared: 0, denied: 0 },
    } as const;
    lines.push(describeCluster(this.plan.cluster));
    try {
      await this.runSteps(scene, watches, txnOps);
      return result;
    } catch (error) {
      if (isInternalError(error)) throw error;
      return error instanceof CaseFailure
        ? { ...result, failure: error.failure }
        : { ...result, doubt: (error as Error).message };
    } finally {
      for (const [key, call] of this.calls)
        for (const [part, observation] of observationsOf(call, this.stepCount))
          this.observations.set(`${key} ${part}`, observation);
    }
  }

  private async runSteps(scene: Scene, watches: Watches, txnOps: number): Promise<void> {
    const { cluster, steps } = this.plan;
    const members = new Members(scene);
    await members.begin();
    await new Background(scene).fill(cluster.keys ?? 0, txnOps);
    const first = await scene.send(0, op.range(scene.sender.client.healthKey), scene.patienceMs);
    if (first.type !== 'served') throw new Error(`the first read failed: ${first.error}`);
    scene.sender.startAt(first.revision);
    const member = await members.chosen();
    for (const step of steps) {
      if (++this.stepCount === steps.length) await scene.sleep(this.pauseMs);
      if (isRequest(step)) await this.request(step, member, scene, watches);
      else await act(step, members, watches);
      // A watch from the past catches up in the background, and must not race with later steps.
      if (step.f === 'watch' && step.value.revision) await this.untilQuiet(scene);
    }
    if (watches.all.length > 0) await this.untilQuiet(scene);
  }

  private async request(
    step: RequestStep,
    member: number,
    scene: Scene,
    watches: Watches,
  ): Promise<void> {
    const missing = preconditionsOf(step).filter(
      ([name]) => !this.created.has(name) && this.created.add(name),
    );
    const all: readonly RequestStep[] = [...missing.flatMap(([, requests]) => requests), step];
    for (const one of all) {
      const { user = ROOT_ROLE } = one;
      const planned = requestOf(one);
      const revision = (at: number): number => (at > 0 ? at : Math.max(1, this.revision + 1 + at));
      const request =
        isEtcdRequest(planned) || planned.f === 'watch'
          ? mapFields(planned, { revision })
          : planned;
      const who = user === ROOT_ROLE ? '' : user === '' ? 'without a login: ' : `as ${user}: `;
      const text = `${who}${describePlanned(request)}`;
      scene.lines.push(text);
      const key = String(++this.requestCount);
      this.current = { key, request: text, stepCount: this.stepCount, mayWrite: mayWrite(request) };
      const reply = await watches.send({ request, user }, member, REQUEST_MS);
      this.current = undefined;
      if (reply.type === 'served' && isEtcdRequest(request))
        this.revision = Math.max(this.revision, reply.revision);
      // The exit of a member is noticed a little after its connections end.
      await scene.sleep(reply.type === 'lost' ? QUIET_MS : 0);
      if (reply.type === 'lost' && !isOpaque(request))
        throw new Error(`no response: ${reply.error}`);
    }
  }

  private async untilQuiet(scene: Scene): Promise<void> {
    for (let tries = 0, count = -1; tries < QUIET_TRIES && count !== this.messageCount; tries++) {
      count = this.messageCount;
      await scene.sleep(QUIET_MS);
    }
  }
}

/** A restart is the only fault after which a store's responses do not depend on timing. */
async function act(step: Step, members: Members, watches: Watches): Promise<void> {
  if (step.f === 'unwatch') return watches.unwatch(step);
  if (step.f !== 'kill' && step.f !== 'stop') return;
  watches.close();
  await members.inject({ f: step.f }, members.withRole('voter'));
  await members.recover();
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
