/**
 * Generates the built-in round trips: each call, with each ending, by each way in. They come in
 * phases, since authentication and the ballast must stay as they are between two measurements.
 */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import { partition } from '../../../src/base/helpers/lists';
import { TOKEN_SECONDS } from '../../cluster/targets/profiling';
import { inParallel, Undecided, unlessUnsupported, Unsupported, type Stage } from '../../stage';
import type { Call } from '../sampleCalls/allCalls';
import { base64, PASSWORD } from '../sampleCalls/samples';
import { CONCURRENCY, RETAINED_REVISIONS, type ClusterSampler } from './clusterSampler';
import type { Amounts } from './meters';
import type { Phase, RoundTrip } from './roundTrip';
import { largeVariantsOf, writeBallast } from './trips/ballast';
import { Calls, formsOfKind, rpcOf, waitingVariant, type Variant } from './trips/calls';
import { Endings, isSlow } from './trips/endings';
import { Outages } from './trips/outages';
import { PeerTrips } from './trips/peers';
import { newKey, Port } from './trips/port';
import { tripsOf, type Script, type Way } from './trips/script';
import { createAndDelete, usedLogin } from './trips/sequences';
import { hasGatewayAt, Ways } from './trips/ways';

/** Which round trips run. `calls` has each call, served or abandoned, by the plainest way. */
export type Breadth = 'scripts' | 'calls' | 'all';

/** The shares of the time, for the progress. */
const shares = { plain: 0.35, proxy: 0.1, login: 0.3, largeWithLogin: 0.03, large: 0.22 };
/** A store that drops its tokens looks for old ones once a second. */
const TOKEN_LIFE_MS = 1_000 * (TOKEN_SECONDS + 1.2);
const keptToken: Amounts = { objects: 4, bytes: 400 };
const OF_LOGIN = /^Auth(?:enticate|Disable)$/;

export class Phases implements AsyncIterable<Phase> {
  /** What the store lacks, so that no round trip has it. */
  readonly unsupported = new Set<string>();
  /** The scripts whose stream got no event at some time, so that its queue was not checked. */
  readonly silent = new Set<string>();
  readonly endings: Endings;
  readonly peers: PeerTrips;
  private hasGateway = false;
  private scripts: readonly Script[] = [];
  private variants: readonly Variant[] = [];

  private constructor(
    private readonly admin: Port,
    private readonly sampler: ClusterSampler,
    private readonly calls: Calls,
    private readonly breadth: Breadth,
  ) {
    this.endings = new Endings(calls);
    this.peers = new PeerTrips(admin.stage, sampler, admin);
  }

  /** Replaces all data of the store, and finds out which of its calls it serves. */
  static async prepare(
    admin: Port,
    sampler: ClusterSampler,
    scripts: readonly Script[],
    breadth: Breadth,
    fatalForms: readonly Call[],
  ): Promise<Phases> {
    // Some scripts need a compacted revision, and some stores compact only old ones.
    const age = () => createAndDelete(admin, newKey());
    await inParallel(RETAINED_REVISIONS / 2, CONCURRENCY, age).catch(unlessUnsupported);
    const phases = new Phases(admin, sampler, await Calls.create(admin, fatalForms), breadth);
    await phases.assertKeepsKeys();
    await phases.survey(scripts);
    return phases;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Phase> {
    const { stage, sampler, admin, endings, peers } = this;
    const [slow, quick] = partition(this.variants, isSlow);
    yield* this.firstPhases(quick);
    using plain = Ways.of(stage, sampler, this.hasGateway);
    const isAll = this.breadth === 'all';
    const [ofProxy, ofMembers] = partition(plain.all, ({ role }) => role === 'proxy');
    yield { trips: this.tripsOf(quick, ofMembers), share: isAll ? shares.plain : 1 };
    // A leak of the proxy would otherwise make the members repeat their round trips too.
    yield { trips: this.tripsOf(quick, ofProxy), share: shares.proxy };
    await this.assertKeepsKeys();
    if (!isAll) return;
    const snapshots = slow.filter((variant) => rpcOf(variant) === 'Snapshot');
    const canShrink = slow.some((one) => rpcOf(one) === 'Defragment' && !one.rejection);
    let large: readonly Variant[] | undefined;
    const addBallast = async (port: Port): Promise<readonly Variant[]> => {
      // A snapshot would otherwise have all the free pages that the earlier phases have left.
      if (canShrink) await sampler.defragment();
      await writeBallast(port);
      await sampler.fillLog();
      return [...(await largeVariantsOf(quick, port)), ...snapshots];
    };
    if (await this.enableAuth()) {
      using ways = Ways.of(stage, sampler, this.hasGateway, ROOT_ROLE);
      yield* this.withLogins(quick, ways.all);
      const { port } = ways.all[0]!;
      large = await port.use(() => addBallast(port));
      yield { trips: tripsOf(this.scriptsOf(large), ways.all), share: shares.largeWithLogin };
      await this.disableAuth();
    }
    large ??= await addBallast(admin);
    const others = slow.filter((one) => !snapshots.includes(one));
    const ofCalls = [...this.scriptsOf(large), ...others.map((one) => endings.completed(one))];
    // A store may hold on to its log after a slow call, so no round trip with many writes follows.
    const trips = [
      ...peers.electionsAndRestarts,
      ...tripsOf(ofCalls, plain.all),
      ...peers.snapshots,
    ];
    yield { trips, share: shares.large };
  }

  private get stage(): Stage {
    return this.admin.stage;
  }

  /** Runs the scripts that come first at the members, at the proxy, and with a login. */
  private async *firstPhases(variants: readonly Variant[]): AsyncGenerator<Phase> {
    if (!this.scripts.some(({ comesFirst }) => comesFirst)) return;
    // These scripts write keys, and must not be blamed for a leak that every write has.
    const writes = variants
      .filter((one) => rpcOf(one) === 'Put' && one.hasNewName)
      .map((one) => this.endings.completed(one));
    yield* this.firstPhase(writes, ({ role }) => role !== 'proxy');
    yield* this.firstPhase(writes, ({ role }) => role === 'proxy');
    if (this.breadth !== 'all' || !(await this.enableAuth())) return;
    yield* this.firstPhase(writes, () => true, ROOT_ROLE);
    await this.disableAuth();
  }

  /** The streams of these scripts end with the phase, so they queue no events of the next. */
  private *firstPhase(
    writes: readonly Script[],
    isTaken: (way: Way) => boolean,
    user?: string,
  ): Generator<Phase> {
    using ways = Ways.of(this.stage, this.sampler, false, user);
    const taken = ways.all.filter(isTaken);
    const scripts = this.scripts.filter(({ comesFirst }) => comesFirst);
    yield { trips: [...tripsOf(writes, taken.slice(0, 1)), ...tripsOf(scripts, taken)], share: 0 };
  }

  /** A store that does nothing keeps nothing, which must not pass. */
  private async assertKeepsKeys(): Promise<void> {
    const { admin } = this;
    await this.calls.fixture.restore(['keys']);
    const { kvs } = await admin.ask<{ kvs?: unknown[] }>('Range', { key: base64('a') });
    if (!kvs?.length) throw new Undecided('the store does not return a key that was written');
  }

  private async survey(scripts: readonly Script[]): Promise<void> {
    const { admin, calls, breadth, unsupported } = this;
    if (breadth !== 'scripts')
      this.variants = await calls.variantsOf(formsOfKind('ordinary', 'option'));
    if (breadth === 'all') {
      const invalid = await calls.variantsOf(formsOfKind('boundary'));
      this.variants = withRejected(this.variants, invalid);
      this.hasGateway = await hasGatewayAt(admin);
      if (!this.hasGateway) unsupported.add('HTTP gateway');
    }
    for (const script of scripts.map((one) => this.notingSilence(one))) {
      if (await isRoundTrip(script, admin).catch(unlessUnsupported))
        this.scripts = [...this.scripts, script];
      else unsupported.add(script.id);
    }
    if (this.scripts.length + this.variants.length === 0)
      throw new Unsupported('the store rejects these requests');
  }

  private notingSilence(script: Script): Script {
    const repeat: Script['repeat'] = async (port, count) => {
      const reached = await script.repeat(port, count);
      if (reached === 0) this.silent.add(script.id);
      return reached;
    };
    return { ...script, repeat };
  }

  private scriptsOf(variants: readonly Variant[]): readonly Script[] {
    const { endings } = this;
    const completed = variants.map((variant) => endings.completed(variant));
    return [...completed, ...unfinishedOf(variants).map((variant) => endings.abandoned(variant))];
  }

  private tripsOf(variants: readonly Variant[], ways: readonly Way[]): readonly RoundTrip[] {
    const { stage, sampler, endings } = this;
    const scripts = this.scripts.filter(({ comesFirst }) => !comesFirst);
    // A leak on a common path should be named after the plainest request.
    const ofCalls = this.scriptsOf(variants).toSorted((a, b) => b.count - a.count);
    const hasOutages =
      this.breadth === 'all' &&
      sampler.processes.has('leader') &&
      stage.cluster.capabilities.has('pause');
    const inOutages = (hasOutages ? (['timed out', 'cut off'] as const) : []).flatMap((ending) =>
      new Outages(ending, stage, sampler, endings).tripsOf(unfinishedOf(variants), ways),
    );
    return [...tripsOf([...ofCalls, ...scripts], ways), ...inOutages];
  }

  /** Returns whether authentication is on, and root can log in. */
  private async enableAuth(): Promise<boolean> {
    const { admin, calls, sampler } = this;
    const enabling = await calls.fixture.setAuth(true);
    if (enabling?.error !== undefined) {
      this.unsupported.add('logins');
      return false;
    }
    using root = new Port(this.stage, admin.url, { user: ROOT_ROLE });
    await root.ensureLogin();
    sampler.logIn({ name: ROOT_ROLE, password: PASSWORD });
    return true;
  }

  private async disableAuth(): Promise<void> {
    await this.calls.fixture.setAuth(false);
    this.sampler.logIn(undefined);
  }

  private async *withLogins(
    quick: readonly Variant[],
    ways: readonly Way[],
  ): AsyncGenerator<Phase> {
    const { stage, calls, endings } = this;
    const { port: root, ...first } = ways[0]!;
    using idle = new Port(stage, root.url);
    await idle.logIn(ROOT_ROLE);
    const expiryMs = performance.now() + TOKEN_LIFE_MS;
    const ofLogin = formsOfKind('ordinary', 'option').filter(
      ({ rpc }) => rpc.name === 'Authenticate',
    );
    const logins = await root.use(() => calls.variantsOf(ofLogin, root));
    const others = quick.filter((variant) => !OF_LOGIN.test(rpcOf(variant)));
    using guest = new Port(stage, root.url, { user: 'guest' });
    using forger = Object.assign(new Port(stage, root.url), { token: 'forged' });
    const ordinary = others.flatMap(({ forms }) => forms).filter(({ kind }) => kind === 'ordinary');
    const denied: RoundTrip[] = [];
    for (const port of [guest, forger]) {
      const variants = await port.use(() => calls.variantsOf(ordinary, port));
      const scripts = variants
        .filter(({ rejection }) => rejection)
        .map((one) => endings.completed(one));
      denied.push(...tripsOf(scripts, [{ ...first, port }]));
    }
    await stage.sleep(Math.max(0, expiryMs - performance.now()));
    const keepsTokens = !stage.isReference && (await idle.hasValidToken());
    const lingersMs = stage.isReference ? 0 : TOKEN_LIFE_MS;
    endings.tokenCost = keepsTokens ? { allowance: keptToken } : { lingersMs };
    const used = tripsOf([{ ...usedLogin, ...endings.tokenCost }], ways.slice(0, 1));
    yield {
      trips: [...this.tripsOf([...others, ...logins], ways), ...used, ...denied],
      share: shares.login,
    };
  }
}

/** Adds the boundaries that show a further rejection. Served ones may have lasting effects. */
function withRejected(usual: readonly Variant[], others: readonly Variant[]): readonly Variant[] {
  const keyOf = (variant: Variant): string => `${rpcOf(variant)} ${variant.rejection}`;
  const taken = usual.map(keyOf);
  return [...usual, ...others.filter((one) => one.rejection && !taken.includes(keyOf(one)))];
}

/** An unfinished request has the served forms of its call in turn, or waits for a lock. */
function unfinishedOf(variants: readonly Variant[]): readonly Variant[] {
  const served = variants.filter(({ rejection }) => rejection === undefined);
  const all = [...new Set(served.map(rpcOf))].map((rpc) => {
    const own = served.filter((variant) => rpcOf(variant) === rpc);
    return { ...own[0]!, forms: own.flatMap(({ forms }) => forms) };
  });
  return [...all, ...all.flatMap(waitingVariant)];
}

/** A store that keeps a key, as kine does when its lease is revoked, would seem to leak. */
async function isRoundTrip(script: Script, admin: Port): Promise<boolean> {
  using port = admin.reconnected();
  const keysBefore = await port.countNewKeys();
  await script.repeat(port, 2);
  return (await port.countNewKeys()) <= keysBefore;
}
