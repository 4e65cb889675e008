/** Sends the requests of a case after their preconditions, and gives the replies to the model. */
import { ROOT_ROLE } from '../../../../models/etcd/permissions';
import { counted } from '../../../../src/base/helpers/words';
import type { OutputOf } from '../../../../src/history';
import { MachineBusy, ResponsiveTime } from '../../../time/clock';
import { kinds } from '../../format/kinds';
import {
  isOpaque,
  requestOf,
  type Addressed,
  type Request,
  type RequestStep,
} from '../../format/plan';
import { preconditionsOf } from './preconditions';
import { isSelfExplaining } from '../../format/symptoms';
import { Contention } from './contention';
import { inspectionsOf, isAnsweredLocally, mayWrite } from '../checking/expected';
import { CaseFailure, type KnownFailures } from '../failure';
import { waitForKey } from './keyWait';
import type { Members } from '../members';
import type { Recorded } from '../checking/replay/recording';
import type { Model, Suspicion } from '../checking/model';
import { mayTakeLong } from '../clusters/needs';
import { describeExchange, describeRoute } from './requestLines';
import {
  assertExpected,
  correctOf,
  describeReply,
  failureOfMismatch,
  type Exchange,
} from '../checking/responses';
import { EXIT_DELAY_MS, REQUEST_MS, type Execution } from '../execution';
import { isAnswer, type Reply } from '../checking/reply';
import type { Watches } from './watches';
import { describePlanned } from '../../format/describe';

interface Sent extends Exchange, Addressed {
  /** The reply itself. `reply` is void in its place if it proves nothing. */
  readonly actual: Reply;
  /** Whether the machine was busy meanwhile, so that a timeout proves nothing. */
  readonly wasBusy: boolean;
  /** The part of its duration in which the machine was not busy. */
  readonly responsiveMs: number;
}

/** The timeout at a member that cannot be expected to respond. */
const DOUBTFUL_MS = 300;
/** Only this many requests go to members under one fault, as each may take effect much later. */
const DOUBTFUL_REQUESTS_MAX = 2;
const TTL_SECONDS_MAX = 9e9;
const EXTRA_TTL_MS_MAX = 60_000;

export class Requester {
  /** The requests that got a response, and those of them that were denied. */
  readonly counts = { answered: 0, denied: 0 };
  /** Whether some write may still take effect. */
  hasLostWrite = false;
  /** Whether a known defect has left the store in a state that may cause further failures. */
  hasWrongState = false;
  /** The first step whose request the store does not support. */
  unsupported: string | undefined;
  /** Why a step did not reach the state that it is for. */
  shortfall: string | undefined;
  /** How much longer than requested the newest lease lasts, since the store chooses the TTL. */
  private extraTtlMs = 0;
  /** The users and leases that have been created for a step. */
  readonly created = new Set<string>();
  /** The members that have no reason to lose a request: they wrote since the last disturbance. */
  readonly steadyMembers = new Set<number>();
  readonly contention: Contention;
  /** The index of each request among the lines of the case. */
  private readonly lineOf = new WeakMap<Exchange, number>();
  private doubtfulCount = 0;
  private hasUnsettledWrite = true;

  constructor(
    private readonly execution: Execution,
    private readonly members: Members,
    private readonly model: Model,
    private readonly watches: Watches,
    private readonly allKeys: Request,
    private readonly known: KnownFailures,
    private readonly record: (exchange: Recorded) => void,
  ) {
    this.contention = new Contention(execution, model, (exchange) => {
      if (isAnswer(exchange.reply)) this.counts.answered += 1;
      record(exchange);
    });
  }

  /** Chooses the member for a step, and creates its users and leases if this is their first use. */
  async prepare(step: RequestStep): Promise<Addressed> {
    const { members } = this;
    let member = await members.present(step.member);
    if (members.faults.size === 0) this.doubtfulCount = 0;
    else if (!members.serving.includes(member) && ++this.doubtfulCount > DOUBTFUL_REQUESTS_MAX) {
      if (members.serving.length === 0) await members.recover();
      else member = members.serving[0]!;
    }
    for (const [name, requests] of preconditionsOf(step)) {
      if (this.created.has(name)) continue;
      if (members.serving.length === 0) await members.recover();
      this.created.add(name);
      for (const request of requests)
        await this.sendAlone({
          step: { ...request, ...(step.isOptional && { isOptional: true }) },
          member: members.serving[0]!,
        });
    }
    return { step, member };
  }

  /** Runs a step of the plan that overlaps no other. */
  async run(addressed: Addressed): Promise<void> {
    const { execution, members, model } = this;
    const { step, member } = addressed;
    const { clients, times = 1, atOnce = 1 } = step;
    if (clients !== undefined) {
      if (mayWrite(step)) {
        model.isOn = false;
        this.hasLostWrite = true;
      }
      const who = `${counted(clients, 'other client')}, ${counted(times, 'time')} each from now on`;
      const route = describeRoute(execution.names, addressed);
      execution.lines.push(`${route}, ${who}: ${describePlanned(requestOf(step))}`);
      return this.contention.start(addressed);
    }
    const reply = await this.sendAlone(addressed);
    if (!members.serving.includes(member)) {
      if (times > 1) execution.lines.push('not repeated, since that member cannot serve');
      return;
    }
    const together = atOnce === 1 ? '' : `, ${atOnce} concurrently`;
    if (times > 1) execution.lines.push(`the same, ${counted(times - 1, 'more time')}${together}`);
    for (let count = 1; count < times; count += atOnce) {
      if (atOnce === 1) await this.sendAlone(addressed, true);
      else await this.sendCopies(addressed, Math.min(atOnce, times - count));
    }
    if (reply.type === 'rejected' && !step.expect) await this.assertRejectedElsewhere(addressed);
  }

  /** Copies of a request need no search for their order, since their revisions give it. */
  private async sendCopies(addressed: Addressed, length: number): Promise<void> {
    const sending = Array.from({ length }, () =>
      this.send(addressed, this.execution.patienceMs, false),
    );
    const all = await Promise.all(sending);
    // A write that exceeds the quota may take effect, at a revision that no response gives.
    if (all.some(({ reply }) => reply.type === 'full')) this.model.isOn = false;
    const revisionOf = ({ reply }: Sent): number => (reply.type === 'served' ? reply.revision : 0);
    for (const sent of all.sort((a, b) => revisionOf(a) - revisionOf(b)))
      await this.check([sent], true);
  }

  /** The model allows some requests to be served or rejected, but members must decide alike. */
  private async assertRejectedElsewhere({ step, member }: Addressed): Promise<void> {
    const { execution, members } = this;
    const other = members.serving.find((one) => one > member) ?? members.serving[0]!;
    const isKnowable = !this.hasLostWrite && this.model.isOn && this.model.isSettled;
    if (other === member || !isKnowable || step.cancelMs !== undefined) return;
    const call = { request: this.model.requestFor(step), user: step.user ?? ROOT_ROLE };
    if (!this.model.mayServe(call)) return;
    await this.settle();
    const sinceMs = performance.now();
    const here = await this.sendAlone({ step, member }, true);
    if (here.type !== 'rejected') return;
    if ((await this.sendAlone({ step, member: other })).type !== 'served') return;
    const { names } = execution;
    const failure = {
      kind: kinds.uneven,
      symptom: `uneven:${step.f}`,
      expected: 'the same decision at both members',
      actual: `${names[member]}: ${describeReply(here)}; ${names[other]}: served`,
      needsRepeat: true,
    } as const;
    if (!this.known.isKnown(failure)) throw new CaseFailure(failure, sinceMs);
  }

  /** Sends a request, and repeats it if a healthy member gives no response. */
  async sendAlone(addressed: Addressed, isQuiet = false): Promise<Reply> {
    const { execution, members } = this;
    const { step, member } = addressed;
    const mayBlock = this.contention.isActive || mayTakeLong(step, this.model.options.limits);
    const isServing = members.serving.includes(member) && step.cancelMs === undefined;
    // A raw call may get any error, so only its silence counts.
    const isDue = isServing && !mayBlock && !isOpaque(step);
    const isSteady = isServing && !mayBlock && this.steadyMembers.has(member);
    // The attempts to watch on a named stream queue up behind each other, and need no disk.
    const isQueued = step.f === 'watch' && step.value.stream !== undefined;
    const firstMs = isSteady && !isQueued ? execution.patienceMs / 2 : REQUEST_MS;
    const attemptsMs = [firstMs, 2 * REQUEST_MS, isQueued ? REQUEST_MS : execution.patienceMs];
    let sinceMs: number | undefined;
    let hung: Sent | undefined;
    let wasBusy = false;
    for (const [attempt, timeoutMs] of attemptsMs.entries()) {
      const isLocal = isAnsweredLocally(step);
      if (attempt > 0 || (isLocal && (this.hasUnsettledWrite || !this.model.isSettled)))
        await this.settle();
      const sent = await this.send(addressed, timeoutMs, true);
      const { actual } = sent;
      sinceMs ??= sent.startMs;
      wasBusy = sent.wasBusy;
      const hasResult = !isDue || isAnswer(actual) || 'isUnsupported' in actual;
      await this.check([sent], isQuiet && hasResult);
      if ('isUnsupported' in actual && !isQuiet && !step.isOptional)
        this.unsupported ??= `${step.f}: ${actual.error}`;
      if (hasResult) assertExpected(step, { ...sent, reply: actual });
      // A request that has crashed its member must end the case, before the next one is blamed.
      if (
        !isDue &&
        actual.type === 'lost' &&
        step.cancelMs === undefined &&
        !this.contention.isActive
      )
        await execution.sleep(EXIT_DELAY_MS);
      if (isSteady && attempt === 0 && (await this.hasHung(sent))) hung = sent;
      // If no attempt gets a response, that is the failure.
      if (hasResult && hung) this.reportHang(hung);
      if (actual.type === 'served' && mayWrite(step) && !isOpaque(step) && isServing)
        this.steadyMembers.add(member);
      if (hasResult) return actual;
      execution.assertAlive();
    }
    await this.settle();
    // The last attempt is the one with the full time limit.
    if (wasBusy) throw new MachineBusy();
    const failure = {
      kind: kinds.broken,
      symptom: `no-response:${step.f}`,
      expected: 'a response',
    } as const;
    const cause = { step, sent: this.model.requestFor(step), dependsOnRequest: true };
    const actual = `${attemptsMs.length} attempts in a row got no result`;
    throw new CaseFailure({ ...failure, ...cause, actual, needsRepeat: true }, sinceMs, {
      type: 'served',
    });
  }

  /** A member may lose a request in an election, but not while the same leader goes on. */
  private async hasHung({ actual, responsiveMs }: Sent): Promise<boolean> {
    if (isAnswer(actual) || responsiveMs < 2 * REQUEST_MS) return false;
    const { sender } = this.execution;
    const { term } = sender;
    await this.settle();
    return sender.term === term;
  }

  private reportHang({ step, request, actual, startMs, endMs }: Sent): void {
    const failure = {
      kind: kinds.hangingRequest,
      symptom: `hang:${step.f}`,
      expected: 'a response',
      actual: `${describeReply(actual)} after ${Math.round((endMs - startMs) / 1_000)} s`,
    } as const;
    const cause = {
      step,
      sent: request,
      dependsOnRequest: true,
      needsRepeat: true,
      isTimeout: true,
    };
    if (!this.known.isKnown({ ...failure, ...cause }))
      throw new CaseFailure({ ...failure, ...cause }, startMs, { type: 'served' });
  }

  /** Sends requests that overlap each other, or `beside`, which is any other work. */
  async sendTogether(all: readonly Addressed[], beside: () => Promise<void>): Promise<void> {
    const { lines } = this.execution;
    const startMs = performance.now();
    const firstLine = lines.length;
    const sending = all.map(async (addressed) => {
      if (addressed.step.afterMs) await this.execution.sleep(addressed.step.afterMs);
      return this.send(addressed, REQUEST_MS / 2, false);
    });
    const [work] = await Promise.allSettled([beside(), ...sending]);
    for (let i = firstLine; i < lines.length; i++) lines[i] += ', concurrently with the next steps';
    // A crash keeps the later requests from being sent, but the earlier ones are its evidence.
    const settled = await Promise.allSettled(sending);
    const exchanges = settled.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    if (exchanges.length < all.length) {
      for (const sent of exchanges) this.print(sent, startMs);
      await Promise.all(sending);
    }
    await this.check(exchanges, false, startMs);
    for (const sent of exchanges) assertExpected(sent.step, { ...sent, reply: sent.actual });
    if (work.status === 'rejected') throw work.reason;
  }

  async until(key: string, isGone: boolean): Promise<void> {
    const { execution, members, extraTtlMs } = this;
    if (isGone && extraTtlMs > EXTRA_TTL_MS_MAX)
      this.unsupported ??= 'the store grants no short TTL';
    else
      await waitForKey(
        execution,
        members.serving[0] ?? 0,
        { key, isGone },
        Math.max(0, extraTtlMs),
      );
  }

  private async settle(): Promise<void> {
    await this.members.settle();
    this.hasUnsettledWrite = false;
  }

  private async send(addressed: Addressed, usualMs: number, isAlone: boolean): Promise<Sent> {
    const { members } = this;
    const { step, member } = addressed;
    const { user = ROOT_ROLE, via } = step;
    let request = this.model.requestFor(step);
    const isServing = members.serving.includes(member);
    const timeoutMs = step.cancelMs ?? (isServing ? usualMs : DOUBTFUL_MS);
    const isQuiet = isAlone && !this.hasLostWrite && this.model.isSettled;
    const startMs = performance.now();
    using time = new ResponsiveTime();
    const isCalm = isServing && isAlone;
    const send = (): Promise<Reply> => this.watches.send({ request, user, via }, member, timeoutMs);
    const observer = isCalm && !step.fault ? this.execution.observer : undefined;
    const actual = this.withoutDenial(await (observer?.around(step, request, send) ?? send()));
    const isDenial = actual.type === 'rejected' && actual.isDenial;
    let reply = actual;
    if (actual.type === 'rejected' && !actual.isCertain && (!isCalm || step.cancelMs))
      reply = { type: 'lost', error: actual.error };
    // A member that is behind, or that others change meanwhile, judges by an outdated state.
    else if (!isCalm && (isAnsweredLocally(request) || isDenial))
      reply = { type: 'void', error: '' };
    if ((step.expect === 'either' || step.isOptional) && actual.type === 'rejected')
      reply = { type: 'void', error: '' };
    // A store may accept a TTL that etcd rejects. That lease must then outlast the case.
    if (step.expect === 'either' && request.f === 'leaseGrant' && reply.type === 'served') {
      const ttlSeconds = Math.min(request.value.ttlSeconds, TTL_SECONDS_MAX);
      request = { ...request, value: { ...request.value, ttlSeconds } };
    }
    if (request.f === 'leaseGrant' && reply.type === 'served') {
      const granted = (reply.value as OutputOf<'leaseGrant'>).ttlSeconds;
      this.extraTtlMs = (granted - request.value.ttlSeconds) * 1_000;
    }
    if (isAnswer(actual)) this.counts.answered += 1;
    if (isDenial) this.counts.denied += 1;
    this.hasUnsettledWrite ||= mayWrite(request);
    this.hasLostWrite ||= mayWrite(request) && reply.type === 'lost';
    return {
      ...addressed,
      request,
      user,
      reply,
      actual,
      isAlone: isQuiet,
      startMs,
      endMs: performance.now(),
      wasBusy: time.wasBusy,
      responsiveMs: time.elapsedMs,
    };
  }

  /** The user of a live cluster may lack permissions, which says nothing about the store. */
  private withoutDenial(reply: Reply): Reply {
    const isDenial = this.model.options.isLive && reply.type === 'rejected' && reply.isDenial;
    return isDenial ? { type: 'void', error: reply.error, isUnsupported: true } : reply;
  }

  private async check(
    all: readonly Sent[],
    isQuiet: boolean,
    groupStartMs?: number,
  ): Promise<void> {
    const { model } = this;
    const { comparedCount } = model;
    const latest = model.observe(all);
    const isCompared = latest !== undefined || model.comparedCount > comparedCount;
    for (const sent of all) {
      const hasUnknownEffect = latest !== undefined && mayWrite(sent.request);
      this.record({
        ...sent,
        member: this.execution.names[sent.member]!,
        isCompared,
        hasUnknownEffect,
      });
    }
    if (!isQuiet || latest !== undefined) for (const sent of all) this.print(sent, groupStartMs);
    if (latest === undefined) return;
    const { suspicion } = latest;
    const mismatch = suspicion && (await this.isConfirmed(suspicion)) ? suspicion.breach : latest;
    const blamed = mismatch.exchange as Sent;
    const { step, request, reply, startMs } = blamed;
    const member = { index: blamed.member, name: this.execution.names[blamed.member]! };
    const line = this.lineOf.get(blamed) ?? this.print(blamed);
    const wrong = failureOfMismatch(mismatch, model);
    // After a wrong response to a read, the state is still known.
    const isOfRequest = wrong.dependsOnRequest === true || isSelfExplaining(wrong.symptom);
    const failure = {
      ...wrong,
      leavesWrongState: mismatch !== latest || all.length > 1 || mayWrite(request) || !isOfRequest,
      step,
      sent: request,
      member,
      reply,
      line,
    };
    // The model has followed the wrong states since the breach, so they must not be compared again.
    if (mismatch !== latest) model.isOn = false;
    // The lack of a response is no evidence that a script could compare.
    const sinceMs = blamed.reply.type === 'lost' ? undefined : startMs;
    const correct = correctOf(mismatch, model, this.execution.sender.namespace);
    const ending = new CaseFailure(failure, sinceMs, correct);
    if (!this.known.isKnown(failure)) throw ending;
    const isUndisturbed = all.length === 1 && !('fault' in step);
    if (isUndisturbed && !isSelfExplaining(failure.symptom))
      await this.known.assertNoWorseCause(ending);
    if (failure.leavesWrongState) model.isOn = false;
    this.hasWrongState ||= !model.isOn;
  }

  /** Reads the state of the store, since the responses so far fit both explanations. */
  private async isConfirmed({ model }: Suspicion): Promise<boolean> {
    const [member] = this.members.serving;
    if (member === undefined) return false;
    await this.settle();
    for (const step of [this.allKeys, ...inspectionsOf(model.states[0]!)]) {
      const sent = await this.send({ step, member }, this.execution.patienceMs, true);
      if (!isAnswer(sent.reply) || model.observe([sent]) !== undefined) return false;
    }
    return true;
  }

  /** Adds a request to the lines of the case, and returns its index there. */
  private print(sent: Sent, groupStartMs?: number): number {
    const { lines, names } = this.execution;
    const line = lines.push(describeExchange(names, sent, groupStartMs)) - 1;
    this.lineOf.set(sent, line);
    return line;
  }
}
