/**
 * Sends forms of every call to a cluster, and records each response and its effect.
 *
 * Invariant: a fact is kept only if the cluster was healthy after its call. After a crash, a hang
 * or an election, the other calls go to a new cluster.
 */
import { findingKinds, findingOf } from '../../../../models';
import { inChunks } from '../../../../src/base/helpers/lists';
import { MachineBusy } from '../../../time/clock';
import { keyOf, type Fact, type PartContext, type Recording } from '../facts';
import { seenIn } from '../../sampleCalls/observe';
import { isDisturbed } from '../../sampleCalls/admin';
import { factOf, seenOf, sendAll } from './call';
import { endpointFacts } from './endpoints';
import type { Form } from '../../sampleCalls/forms';
import { conditionsOf, type Setting } from './settings';
import type { RecordTestbed } from './testbed';
import { TestbedProvider } from './testbedProvider';
import type { Seen } from '../../sampleCalls/seen';
import { allCalls, type Call } from '../../sampleCalls/allCalls';

export interface Round {
  readonly setting: Setting;
  readonly kinds: readonly Form['kind'][];
}

const BATCH_SIZE_MAX = 150;
const DISTURBANCES_MAX = 5;
/** The other forms of an RPC are left out after this many have cost a timeout, or a cluster. */
const limits = { timeouts: 2, crashes: 12 };

/** Outside the KV service, a boundary form that takes effect is sent only in the plain setting. */
function isWorthReset({ kind, service }: Call, setting: Setting): boolean {
  const isExtreme = kind === 'boundary' || kind === 'malformed';
  return !isExtreme || service === 'KV' || conditionsOf(setting).length === 0;
}

export class CallRecorder {
  private readonly testbeds: TestbedProvider;
  private readonly fatalCalls: Call[] = [];
  private readonly needed: ReadonlySet<string> | undefined;
  private readonly hasQuorum: boolean;
  private disturbanceCount = 0;

  constructor(
    private readonly recording: Recording,
    private readonly context: PartContext,
    private readonly rounds: readonly Round[],
  ) {
    this.testbeds = new TestbedProvider(
      recording,
      context,
      rounds.map(({ setting }) => setting),
    );
    this.hasQuorum = rounds[0]!.setting.state !== 'noQuorum';
    // A rerun sends a form in every round, since a cache may keep it from one caller to the next.
    const nameOf = (fact: Fact): string =>
      fact.kind === 'crash' ? fact.subject : keyOf({ ...fact, conditions: [] });
    this.needed = context.only && new Set(context.only.map(nameOf));
  }

  async record(): Promise<void> {
    await using testbeds = this.testbeds;
    const testbed = await testbeds.current();
    await this.recordEndpoints(testbed);
    const rounds = this.rounds.map(
      (round) => [this.callsOf(round, testbed), round.setting] as const,
    );
    const isHarmless = ({ isRead }: Call): boolean => isRead || !this.hasQuorum;
    // The reads come first, because they find the data as the restart or the snapshot left it.
    for (const [calls, setting] of rounds)
      await this.recordTogether(calls.filter(isHarmless), setting);
    for (const [calls, setting] of rounds) {
      const writes = calls.filter((call) => !isHarmless(call));
      for (const same of Map.groupBy(writes, ({ rpc }) => rpc).values())
        await this.recordWrites(same, setting);
    }
  }

  private readonly isNeeded = (subject: string, form = ''): boolean =>
    !this.needed || this.needed.has(subject) || this.needed.has(keyOf({ subject, form, seen: {} }));

  /** Counts the calls for which there is a reason as skipped, and returns the others. */
  private without(
    calls: readonly Call[],
    whySkipped: (call: Call) => string | undefined,
  ): readonly Call[] {
    const reasons = calls.map(whySkipped);
    this.recording.skipped.push(...reasons.filter((reason) => reason !== undefined));
    return calls.filter((_, i) => reasons[i] === undefined);
  }

  private callsOf({ kinds, setting }: Round, { fixture }: RecordTestbed): readonly Call[] {
    const { avoided, unavailable } = this.testbeds;
    const calls = allCalls().filter(
      ({ kind, rpc, name }) => kinds.includes(kind) && this.isNeeded(rpc.name, name),
    );
    const isPlain = conditionsOf(setting).length === 0;
    // A boundary that even the plain setting rejects is as malformed as the others.
    const isRedundant = (call: Call): boolean =>
      !isPlain &&
      !kinds.includes('malformed') &&
      call.kind === 'boundary' &&
      seenOf(call, {}, this.context.earlier)['code'] === 'invalidArgument';
    const lacksUsers = calls.some(
      ({ rpc, service }) => service === 'Auth' && avoided.has(rpc.name),
    );
    const wanted = calls.filter((call) => !isRedundant(call));
    return this.without(wanted, (call) => {
      const { outcome, code } = seenOf(call, {}, this.context.earlier);
      if (unavailable.has(setting)) return unavailable.get(setting);
      if (outcome === 'crash') return 'the request stops a member';
      if (code === 'unimplemented') return 'the store does not implement the request';
      if (call.service === 'Auth' && lacksUsers && !avoided.has(call.rpc.name))
        return 'no user can be set up';
      return call.needsLease && !fixture.hasLeases ? 'the store grants no lease' : undefined;
    });
  }

  /** Metrics appear with the calls that they count, so they are read before any is sent. */
  private async recordEndpoints(testbed: RecordTestbed): Promise<void> {
    const { unavailable } = this.testbeds;
    const settings = this.rounds
      .flatMap(({ setting, kinds }) => (kinds.includes('ordinary') ? setting : []))
      // A peer port may have endpoints, although it serves no call.
      .filter((one) => (one.way === 'peer' ? testbed.has('peer') : !unavailable.has(one)))
      .filter(({ way, login, caller }) => way !== 'gateway' && !login && caller !== 'laggard');
    const { caller, state } = settings[0] ?? {};
    if (this.hasQuorum) await testbed.fixture.setAuth(caller !== undefined);
    const factsAt = async (way: Setting['way']): Promise<readonly Fact[]> => {
      if (this.hasQuorum) await testbed.settle(way);
      const conditions = conditionsOf({ caller: caller && 'nobody', way, state });
      return endpointFacts(testbed.clientAt({ way }), conditions, this.isNeeded, way === 'peer');
    };
    const facts = await Promise.all([...new Set(settings.map(({ way }) => way))].map(factsAt));
    await testbed.hasCrashed(facts.flat().some(({ seen }) => seen['outcome'] === 'no response'));
    if (this.recording.addCrashOf(testbed.cluster, 'read the metrics and the health endpoints'))
      return this.testbeds[Symbol.asyncDispose]();
    for (const fact of facts.flat()) this.recording.add(fact);
  }

  private async recordTogether(calls: readonly Call[], setting: Setting): Promise<void> {
    // The proxy joins the watches of one range, so one that starts elsewhere would disturb them.
    const apart = calls.filter(
      ({ name }) => setting.way === 'proxy' && name.includes('start_revision'),
    );
    const others = calls
      .filter((call) => !apart.includes(call))
      .sort((a, b) => Number(b.staysOpen) - Number(a.staysOpen));
    for (const batch of [...inChunks(others, BATCH_SIZE_MAX), ...inChunks(apart, 1)])
      await this.recordBatch(batch, setting);
  }

  /**
   * Records the forms of one RPC. A write that is served needs the fixture to itself, and a reset
   * that takes ten more requests. Those that will most likely be rejected go together.
   */
  private async recordWrites(calls: readonly Call[], setting: Setting): Promise<void> {
    const {
      recording,
      context: { earlier },
    } = this;
    const hopeless: Call[] = [];
    let timeoutCount = 0;
    for (const call of calls) {
      const precedents = [seenOf(call, {}, earlier), seenOf(calls[0]!, setting, recording)];
      const isHopeless =
        earlier && precedents.some(({ outcome = 'served' }) => outcome !== 'served');
      if (timeoutCount >= limits.timeouts)
        recording.skipped.push(`${call.rpc.name} gets no response`);
      // Raft takes only one change of members at a time.
      else if (isHopeless && call.service !== 'Cluster') hopeless.push(call);
      else if (isHopeless || this.needed || isWorthReset(call, setting))
        await this.recordBatch([call], setting);
      if (seenOf(call, setting, recording)['outcome'] === 'no response') timeoutCount += 1;
    }
    await this.recordTogether(hopeless, setting);
  }

  private whyFatal(call: Call): string | undefined {
    const same = this.fatalCalls.filter(({ rpc }) => rpc === call.rpc);
    const isFatal =
      same.length >= limits.crashes || same.some((one) => one === call || one.kind === 'ordinary');
    return isFatal ? 'the request stops a member' : undefined;
  }

  /** Returns what each call has done; undefined if the cluster is no longer as it was. */
  private async observe(
    testbed: RecordTestbed,
    calls: readonly Call[],
    setting: Setting,
  ): Promise<readonly Seen[] | undefined> {
    const { fixture, admin } = testbed;
    const { term } = fixture;
    let sent = await sendAll(testbed, calls, setting);
    if (calls[0]!.service === 'Cluster' && sent.some(isDisturbed) && (await testbed.untilMature()))
      sent = await sendAll(testbed, calls, setting);
    const seen = sent.map((call) => seenIn(call, fixture.rewrite));
    if (!this.hasQuorum) return (await testbed.hasCrashed(true)) ? undefined : seen;
    // Whether a refused call has an effect anyway is recorded in the simpler settings.
    const isRefused =
      (conditionsOf(setting).length > 1 || setting.way === 'learner') &&
      seen.every(({ outcome }) => outcome === 'denied' || outcome === 'unsupported');
    const changes = isRefused ? [] : [...(await fixture.undo(calls[0]!.isRead ? [] : sent))];
    const hasCrashed = await testbed.hasCrashed(
      admin.disturbedRpc !== undefined || sent.some(isDisturbed),
    );
    if (hasCrashed || admin.disturbedRpc || fixture.term !== term) return undefined;
    const effects = Object.fromEntries(changes.map(([domain, text]) => [`after.${domain}`, text]));
    return seen.map((one) => ({ ...one, ...effects }));
  }

  private async recordBatch(
    wanted: readonly Call[],
    setting: Setting,
    hasHung = false,
  ): Promise<void> {
    const { recording, testbeds, fatalCalls } = this;
    const calls = this.without(wanted, (call) => this.whyFatal(call));
    if (calls.length === 0) return;
    const testbed = await testbeds.current();
    const seen = await this.observe(testbed, calls, setting);
    if (seen !== undefined) {
      const hasActed = (one: Seen): boolean =>
        one['outcome'] === 'served' || Object.keys(one).some((field) => field.startsWith('after.'));
      const mayInterfere =
        calls.length > 1 && this.hasQuorum && !calls[0]!.isRead && seen.some(hasActed);
      for (const [i, call] of calls.entries()) {
        if (mayInterfere) await this.recordBatch([call], setting);
        else recording.add(factOf(call, setting, seen[i]!));
      }
      return;
    }
    const isSilent = testbed.admin.disturbedRpc !== undefined;
    const isFatal = (await testbed.hasCrashed(false)) || (hasHung && isSilent);
    await testbeds[Symbol.asyncDispose]();
    if (!isFatal) {
      if (++this.disturbanceCount > DISTURBANCES_MAX + fatalCalls.length) throw new MachineBusy();
      return this.recordBatch(calls, setting, isSilent);
    }
    if (calls.length === 1) return this.addIncident(testbed, calls[0]!, setting);
    const countBefore = fatalCalls.length;
    for (const batch of inChunks(calls, Math.floor(Math.sqrt(calls.length))))
      await this.recordBatch(batch, setting, hasHung);
    const action = [`send ${calls.length} calls at once`, ...conditionsOf(setting)].join(' ');
    if (fatalCalls.length === countBefore) recording.addCrashOf(testbed.cluster, action);
  }

  private addIncident({ cluster, fixture }: RecordTestbed, call: Call, setting: Setting): void {
    const { recording } = this;
    const subject = call.rpc.name;
    const action = [subject, fixture.resolve(call.request), ...conditionsOf(setting)].join(' ');
    this.fatalCalls.push(call);
    const request = factOf(call, setting, { outcome: 'crash' });
    recording.add(request);
    if (recording.addCrashOf(cluster, action, subject, request)) return;
    const observed = 'a member stopped responding after one request';
    const finding = findingOf(findingKinds.hang, { observed, trigger: 'client' });
    recording.incidents.push({ finding, lines: [action], subject, request });
  }
}
