/** The calls of the API in the record's forms, and their undoing. A new call needs no code here. */
import { getOrInsert } from '../../../../models/lookups';
import type { RawCall } from '../../../../src/etcd/client/rawClient';
import type { WireCall } from '../../../../src/etcd/client/wireTap';
import { isInternalError } from '../../../../src/base/helpers/internalError';
import { Undecided } from '../../../stage';
import { Admin, isDisturbed } from '../../sampleCalls/admin';
import { Fixture } from '../../sampleCalls/fixture';
import type { Json } from '../../sampleCalls/forms';
import { base64, leases } from '../../sampleCalls/samples';
import { outcomeOf } from '../../sampleCalls/observe';
import { FatalForm } from '../fatalForms';
import { newId, newKey, type Port } from './port';
import { allCalls, type Call } from '../../sampleCalls/allCalls';

/** The forms of one call that a healthy store ends in the same way. They take turns. */
export interface Variant {
  readonly forms: readonly Call[];
  /** Why the store rejects them, if it does. */
  readonly rejection: string | undefined;
  /** Whether each request names something that no earlier one has. */
  readonly hasNewName: boolean;
  /** Set if they wait for another client, and so are never served. */
  readonly isWaiting?: true;
  /** Set if their responses are large. */
  readonly isLarge?: true;
}

/** A busy machine may lose a probe, but hardly all of these. */
const probeLimitsMs = [2_000, 5_000, 15_000];
/** A request whose client has left may still take effect after its undoing. */
const UNDOINGS_MAX = 3;

/** The samples that name something that the fixture lacks, and their replacements. */
const newNames = new Map<unknown, () => unknown>([
  [leases.missing, newId],
  ...['missing', 'new'].map((name) => [name, () => `n${newId()}`] as const),
  ...['missing', 'free'].map((name) => [base64(name), newKey] as const),
]);

function withNewNames(text: string): string {
  return JSON.stringify(JSON.parse(text), function (this: Json, field, value: unknown) {
    // etcd forgets a revoked lease only when no other expires before it, as the fixture's would.
    if (field === 'TTL' && typeof value === 'number' && value > 0) return 600;
    if (field === 'range_end' && newNames.has(this['key'])) return undefined;
    return newNames.get(value)?.() ?? value;
  });
}

function hasNewName({ request }: Call): boolean {
  const text = JSON.stringify(request);
  return withNewNames(text) !== withNewNames(text);
}

export function rpcOf({ forms }: Variant): string {
  return forms[0]!.rpc.name;
}

/** Malformed requests crash some stores, and the phases of the check switch authentication. */
export function formsOfKind(...kinds: readonly Call['kind'][]): readonly Call[] {
  return allCalls().filter(({ kind, rpc }) => kinds.includes(kind) && rpc.name !== 'AuthEnable');
}

/** The fixture's election has a leader, so another lease waits for it. */
export function waitingVariant({ forms: [first] }: Variant): Variant | [] {
  if (!/^(?:Lock|Campaign)$/.test(first!.rpc.name) || first!.kind !== 'ordinary') return [];
  const request = { ...first!.request, name: base64('e'), lease: leases.foreign };
  const forms = [{ ...first!, request }];
  return { forms, rejection: undefined, hasNewName: false, isWaiting: true };
}

export class Calls {
  /** The calls that got no response to any probe, so that no round trip has them. */
  readonly unanswered = new Set<string>();
  readonly fixture: Fixture;
  private readonly admin: Admin;

  private constructor(
    private readonly port: Port,
    private readonly fatalForms: readonly Call[],
  ) {
    this.admin = new Admin(port.client, port.stage.signal);
    this.fixture = new Fixture(this.admin, false);
  }

  static async create(port: Port, fatalForms: readonly Call[]): Promise<Calls> {
    const calls = new Calls(port, fatalForms);
    await calls.fixture.create();
    await calls.fixture.restore(['members']);
    return calls;
  }

  /**
   * Sends each form once, and joins the forms that end in the same way.
   *
   * @throws FatalForm if one of them crashes a member.
   */
  async variantsOf(forms: readonly Call[], port = this.port): Promise<readonly Variant[]> {
    const variants = new Map<string, Variant & { readonly forms: Call[] }>();
    for (const form of forms.filter((one) => !this.fatalForms.includes(one))) {
      const call = await this.blamingCrashesOn(form, () => this.repeatableCallOf(form, port));
      if (call === undefined) continue;
      const rejection = call.error && (call.error.reason ?? call.error.code);
      const own = { rejection, hasNewName: rejection === undefined && hasNewName(form) };
      const key = JSON.stringify([
        form.rpc.name,
        form.staysOpen || form.isRead || !!rejection,
        own,
      ]);
      getOrInsert(variants, key, () => ({ ...own, forms: [] })).forms.push(form);
    }
    return [...variants.values()];
  }

  /** Returns a function that gives the next request of a variant. */
  async requestsOf({ forms }: Variant): Promise<() => string> {
    const { fixture } = this;
    // Each measurement compacts the revisions that these requests name.
    if (forms.some(({ request }) => /<past>|<future>/.test(JSON.stringify(request))))
      await fixture.restore(['keys']);
    let sent = 0;
    return () => withNewNames(fixture.resolve(forms[sent++ % forms.length]!.request));
  }

  /** Puts back what these calls have changed, or may have. */
  async undo(calls: readonly WireCall[], isUncertain = false): Promise<void> {
    const { admin, fixture, port } = this;
    const served = calls.map(({ rpc }) => ({ rpc, messages: [] }));
    const isOfMembers = calls.every(({ rpc }) => rpc.startsWith('Member'));
    let undoings = 0;
    const isUndone = async (): Promise<boolean> => {
      port.stage.assertNotDisabled();
      admin.disturbedRpc = undefined;
      // The fixture would also delete the keys that give a snapshot its size.
      if (isOfMembers) return fixture.restore(['members']).then(() => !admin.disturbedRpc);
      const { size } = await fixture.undo(isUncertain ? served : calls);
      const isFinal = !isUncertain || size === 0 || ++undoings >= UNDOINGS_MAX;
      return isFinal && admin.disturbedRpc === undefined;
    };
    if (!(await port.stage.becomesTrue(port.stage.healLimitMs, isUndone)))
      throw new Undecided(`${admin.disturbedRpc} got no response`);
  }

  private async blamingCrashesOn<T>(form: Call, work: () => Promise<T>): Promise<T> {
    const { stage } = this.port;
    if (stage.unexpectedExits.length > 0) throw new Undecided('a member crashed');
    const result = await work().catch((error: unknown) => {
      const isOfCrash = stage.unexpectedExits.length > 0 && !isInternalError(error);
      throw isOfCrash ? new FatalForm(form) : error;
    });
    if (stage.unexpectedExits.length > 0) throw new FatalForm(form);
    return result;
  }

  /** Returns how a form has ended, if a round trip can be made of it. */
  private async repeatableCallOf(form: Call, port: Port): Promise<RawCall | undefined> {
    const isCreation = !form.isRead && hasNewName(form) && port === this.port;
    const keysBefore = isCreation && (await port.countNewKeys());
    const call = await this.probe(form, port);
    if (call === undefined || outcomeOf(call.error) === 'unsupported') return undefined;
    // A store that cannot delete what the call has created would seem to leak it.
    return keysBefore !== false && (await port.countNewKeys()) > keysBefore ? undefined : call;
  }

  private async probe(form: Call, port: Port): Promise<RawCall | undefined> {
    for (const limitMs of probeLimitsMs) {
      const request = withNewNames(this.fixture.resolve(form.request));
      const call = port.start(form.rpc.name, request, limitMs);
      await (form.staysOpen ? port.abandon([call]) : call.ended);
      if (!form.isRead) await this.undo([call]);
      if (!isDisturbed(call)) return call;
      port.stage.assertNotDisabled();
    }
    this.unanswered.add(form.rpc.name);
    return undefined;
  }
}
