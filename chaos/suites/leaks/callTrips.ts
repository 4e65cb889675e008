/** Makes round trips of the record's calls and their undoing, so a new call needs no code here. */
import { getOrInsert } from '../../../models/lookups';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { inParallel, Undecided } from '../../stage';
import { Admin, isDisturbed } from '../record/calls/admin';
import { allCalls, type Call } from '../record/calls/call';
import { Fixture } from '../record/calls/fixture';
import type { Json } from '../record/calls/forms';
import { base64, leases } from '../record/calls/samples';
import { outcomeOf } from '../record/observe';
import { CONCURRENCY } from './clusterSampler';
import { inBatches, newId, newKey, type Port } from './port';
import { counts, removedMember, type Script } from './scripts';

/** Each of these reads or writes the whole database, or changes the members. */
const SLOW_RPC = /^(?:Defragment|Snapshot|Member(?!List))/;
/** The calls of any other service are sent both to a follower and through the proxy. */
const waysOfServices: Readonly<Record<string, Script['ways']>> = {
  Auth: ['follower'],
  Cluster: ['follower'],
  Maintenance: ['follower'],
  Lock: ['proxy'],
  Election: ['proxy'],
};
const CALLS_PER_UNDO = 300;
const PROBE_MS = 5_000;

/** Clients send these with new names all day, so they get plainer words and more repetitions. */
const phrases: Readonly<Record<string, string>> = {
  Range: 'new key that is read',
  Put: 'key that is written and deleted',
  LeaseGrant: 'lease that is granted and revoked',
};

/** The samples that name something that the fixture lacks, and their replacements. */
const newNames = new Map<unknown, () => unknown>([
  [leases.missing, newId],
  ...['missing', 'new'].map((name) => [name, () => `n${newId()}`] as const),
  ...['missing', 'free'].map((name) => [base64(name), newKey] as const),
]);

function withNewNames(text: string): string {
  return JSON.stringify(JSON.parse(text), function (this: Json, field, value: unknown) {
    // etcd forgets a revoked lease only when no other expires before it, as the fixture's would.
    if (field === 'TTL') return 600;
    if (field === 'range_end' && newNames.has(this['key'])) return undefined;
    return newNames.get(value)?.() ?? value;
  });
}

/** Malformed requests crash some stores, and one whose logins fail could not undo AuthEnable. */
function isRepeatable({ kind, rpc }: Call): boolean {
  return (kind === 'ordinary' || kind === 'option') && rpc.name !== 'AuthEnable';
}

function hasNewName({ request }: Call): boolean {
  const text = JSON.stringify(request);
  return withNewNames(text) !== withNewNames(text);
}

interface CallScript extends Script {
  /** The forms that take turns in its repetitions. */
  readonly forms: Call[];
}

export class CallTrips {
  private readonly admin: Admin;
  private readonly fixture: Fixture;

  private constructor(private readonly port: Port) {
    this.admin = new Admin(port.client, port.stage.signal);
    this.fixture = new Fixture(this.admin, false);
  }

  static async create(port: Port): Promise<CallTrips> {
    const trips = new CallTrips(port);
    await trips.fixture.create();
    await trips.fixture.restore(['members']);
    return trips;
  }

  /** Sends each form once, and makes one round trip of the forms that end in the same way. */
  async scripts(): Promise<readonly Script[]> {
    const { port, fixture } = this;
    const scripts = new Map<string, CallScript>();
    for (const form of allCalls().filter(isRepeatable)) {
      const { name } = form.rpc;
      const keysBefore = !form.isRead && hasNewName(form) && (await port.countNewKeys());
      const call = port.open(name, withNewNames(fixture.resolve(form.request)), PROBE_MS);
      await (form.staysOpen ? port.abandon([call]) : call.ended);
      if (!form.isRead) await this.undo([call]);
      if (isDisturbed(call) || outcomeOf(call.error) === 'unsupported') continue;
      // A store that cannot delete what the call has created would seem to leak it.
      if (keysBefore !== false && (await port.countNewKeys()) > keysBefore) continue;
      const script = this.scriptOf(form, call);
      getOrInsert(scripts, script.what, () => script).forms.push(form);
    }
    return [...scripts.values()].sort((a, b) => b.count - a.count);
  }

  private scriptOf(form: Call, { error }: WireCall): CallScript {
    const { name } = form.rpc;
    const phrase = hasNewName(form) && !error ? phrases[name] : undefined;
    const forms: Call[] = [];
    return {
      id: name,
      what: phrase ?? describe(form, error),
      ...(SLOW_RPC.test(name) ? counts.slow : phrase ? counts.usual : counts.rare),
      ...(name === 'MemberAdd' && { allowance: removedMember }),
      ways: waysOfServices[form.service] ?? ['follower', 'proxy'],
      forms,
      repeat: (way, count) => this.repeat(forms, way, count),
    };
  }

  private async repeat(forms: readonly Call[], way: Port, count: number): Promise<void> {
    const { fixture } = this;
    const { rpc, service, isRead, staysOpen } = forms[0]!;
    // etcd forwards each of these on a connection of its own, which then stays open for a while.
    const atOnce = service === 'Lease' && isRead ? 2 : CONCURRENCY;
    let sent = 0;
    const next = (): string => withNewNames(fixture.resolve(forms[sent++ % forms.length]!.request));
    // Each measurement compacts the revisions that these requests name.
    if (forms.some(({ request }) => /<past>|<future>/.test(JSON.stringify(request))))
      await fixture.restore(['keys']);
    const sendStreams = (size: number): Promise<void> =>
      way.abandon(Array.from({ length: size }, () => way.open(rpc.name, next())));
    if (staysOpen) return inBatches(count, sendStreams, atOnce);
    const sendAndUndo = async (size: number): Promise<void> => {
      const calls: WireCall[] = [];
      await inParallel(size, atOnce, async () => calls.push(await way.call(rpc.name, next())));
      if (forms.some((form) => !form.isRead)) await this.undo(calls);
    };
    // etcd keeps a buffer as large as the largest burst of changes to its users.
    const perUndo = service === 'Auth' ? CONCURRENCY : CALLS_PER_UNDO;
    return inBatches(count, sendAndUndo, SLOW_RPC.test(rpc.name) ? 1 : perUndo);
  }

  private async undo(calls: readonly WireCall[]): Promise<void> {
    const { admin, fixture, port } = this;
    const isUndone = async (): Promise<boolean> => {
      admin.disturbedRpc = undefined;
      await fixture.undo(calls);
      return admin.disturbedRpc === undefined;
    };
    if (!(await port.stage.becomesTrue(port.stage.healLimitMs, isUndone)))
      throw new Undecided(`${admin.disturbedRpc} got no response`);
  }
}

function describe(form: Call, error: WireCall['error']): string {
  const rpc = form.rpc.name;
  if (error) return `${rpc} request that is rejected (${error.reason ?? error.code})`;
  const name = hasNewName(form) ? ' with a new name' : '';
  if (form.staysOpen) return `${rpc} stream${name} that is opened and closed`;
  return `${rpc} request${name}${form.isRead ? '' : ' and its undoing'}`;
}
