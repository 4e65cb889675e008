/**
 * Best-effort RPCs between members, for information that only the leader or a specific peer has.
 *
 * Calls may be lost, so each has a deadline. They must be idempotent, and their number is bounded.
 */
import type { NodeId } from '../raft/types';
import type { Runtime } from '../../base/runtime/runtime';
import type { PeerResponse, PeerCall } from '../transport/transport';
import { randomSequenceStart } from './proposals';
import { Waiters } from './waiters';

/** The parsed JSON response; undefined after a timeout or if the peer has no such method. */
export type CallOutcome = unknown;

export type CallHandler = (parameter: unknown) => unknown;

export interface PeerCallsParts {
  readonly id: NodeId;
  readonly runtime: Runtime;
  readonly timeoutMs: number;
  readonly send: (message: PeerCall | PeerResponse) => void;
}

const CALLS_MAX = 1024;

export class PeerCalls {
  private readonly waiters = new Waiters<CallOutcome>();
  private readonly handlers = new Map<string, CallHandler>();
  private nextCallId: number;

  constructor(private readonly parts: PeerCallsParts) {
    this.nextCallId = randomSequenceStart(parts.runtime);
  }

  /** Registers a handler. If it throws or returns undefined, the caller gets undefined. */
  handle(method: string, handler: CallHandler): void {
    this.handlers.set(method, handler);
  }

  call(to: NodeId, method: string, parameter: unknown, done: (outcome: CallOutcome) => void): void {
    if (this.waiters.count >= CALLS_MAX) {
      done(undefined);
      return;
    }
    const { id: from, runtime, timeoutMs, send } = this.parts;
    const id = this.nextCallId++;
    this.waiters.add(id, runtime.nowMs() + timeoutMs, 0, done);
    send({ kind: 'call', from, to, id, body: encode([method, parameter]) });
  }

  receive(message: PeerCall | PeerResponse): void {
    if (message.kind === 'answer') {
      this.waiters.settle(message.id, decode(message.body));
      return;
    }
    const { from, to, id } = message;
    const body = encode(this.dispatch(decode(message.body)));
    this.parts.send({ kind: 'answer', from: to, to: from, id, body });
  }

  tick(nowMs: number): void {
    if (this.waiters.count > 0) this.waiters.expire(nowMs, () => undefined);
  }

  stop(): void {
    this.waiters.settleAll(undefined);
  }

  private dispatch(request: unknown): unknown {
    if (!Array.isArray(request)) return undefined;
    const [method, parameter] = request as readonly unknown[];
    try {
      return typeof method === 'string' ? this.handlers.get(method)?.(parameter) : undefined;
    } catch {
      return undefined;
    }
  }
}

/** Encodes a value as JSON, and undefined as zero bytes. */
function encode(value: unknown): Uint8Array {
  return new TextEncoder().encode(value === undefined ? '' : JSON.stringify(value));
}

/** Decodes JSON. Returns undefined for empty or invalid input. */
function decode(bytes: Uint8Array): unknown {
  try {
    return bytes.length === 0
      ? undefined
      : (JSON.parse(new TextDecoder().decode(bytes)) as unknown);
  } catch {
    return undefined;
  }
}
