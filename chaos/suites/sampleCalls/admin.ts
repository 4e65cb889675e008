/** Sends the requests that prepare and inspect a cluster, as root once authentication is on. */
import { ROOT_ROLE } from '../../../models/etcd/permissions';
import type { AuthenticateResponse } from '../../../src/api';
import type { RawClient } from '../../../src/etcd/client/rawClient';
import type { WireCall } from '../../../src/etcd/client/wireTap';
import { Undecided } from '../../stage';
import { waitForService } from '../../time/service';
import { outcomeOf } from './observe';
import type { Json } from './forms';
import { PASSWORD } from './samples';

export const SERVICE_LIMIT_MS = 15_000;
const DISTURBED_MS = 1_000;

/** Whether a call may have failed only because of a crash, an election or a busy machine. */
export function isDisturbed({ error }: WireCall): boolean {
  return (
    outcomeOf(error) !== 'unsupported' &&
    /^(?:unavailable|deadlineExceeded)$/.test(error?.code ?? '')
  );
}

export class Admin {
  /** The first RPC that was disturbed, so that its effect is unknown. */
  disturbedRpc: string | undefined;
  /** These RPCs are not sent, and count as unimplemented. */
  avoided: ReadonlySet<string> = new Set();
  sentCount = 0;
  timeoutMs = 5_000;
  private readonly tokens = new Map<string, string | undefined>();

  constructor(
    public client: RawClient,
    private readonly signal: AbortSignal,
  ) {}

  async send(rpc: string, request: Json = {}, client = this.client): Promise<WireCall> {
    let call = await this.sendOnce(rpc, request, client, this.tokens.get(ROOT_ROLE));
    if (outcomeOf(call.error) === 'denied') {
      this.forgetTokens();
      call = await this.sendOnce(rpc, request, client, await this.tokenOf(ROOT_ROLE));
    }
    return call;
  }

  /** Returns the response, or no field if the store has rejected the request. */
  async ask<Response>(...call: Parameters<Admin['send']>): Promise<Partial<Response>> {
    return (await this.send(...call)).messages[0] ?? {};
  }

  /** Repeats a request until it is served. @throws Undecided if it never is. */
  async insist<Response>(...request: Parameters<Admin['send']>): Promise<Response> {
    const { disturbedRpc, signal } = this;
    let call: WireCall | undefined;
    const probe = async () => (call = await this.send(...request)).error;
    const [problem] = await waitForService([0], probe, { limitMs: SERVICE_LIMIT_MS, signal });
    this.disturbedRpc = disturbedRpc;
    if (problem !== undefined) throw new Undecided(`${request[0]} failed: ${problem.error}`);
    return call!.messages[0] as Response;
  }

  async tokenOf(name: string): Promise<string | undefined> {
    if (this.tokens.get(name) === undefined) {
      const call = await this.sendOnce('Authenticate', { name, password: PASSWORD }, this.client);
      this.tokens.set(name, (call.messages[0] as AuthenticateResponse | undefined)?.token);
    }
    return this.tokens.get(name);
  }

  forgetTokens(): void {
    this.tokens.clear();
  }

  private async sendOnce(
    rpc: string,
    request: Json,
    client: RawClient,
    token?: string,
  ): Promise<WireCall> {
    this.signal.throwIfAborted();
    if (this.avoided.has(rpc))
      return { rpc, messages: [], error: { type: 'fail', code: 'unimplemented', error: '' } };
    this.sentCount += 1;
    // A member that hangs must not cost the whole timeout for each further request.
    const timeoutMs = this.disturbedRpc ? Math.min(this.timeoutMs, DISTURBED_MS) : this.timeoutMs;
    const call = client.start(rpc, JSON.stringify(request), { token, timeoutMs });
    await call.ended;
    if (isDisturbed(call)) this.disturbedRpc ??= rpc;
    return call;
  }
}
