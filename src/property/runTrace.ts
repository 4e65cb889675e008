/** The trace of a run. To save time, steps are recorded only for the failing run that is shown. */

import { formatValue } from '../history';
import type { OperationResponse, Request } from './vocabulary';

export interface SimulatedMessage {
  readonly label: string;
  /** The type by which faults select the message. Default: its label. */
  readonly type?: string;
  /** The content of the message, which only a traced run keeps. */
  readonly body?: string | undefined;
  /** What a short trace shows in place of a long body. */
  readonly summary?: string | undefined;
  /** The sending and the receiving member. A client's message has only one of the two. */
  readonly from?: number;
  readonly to?: number;
  /** Whether the message is never duplicated, as on a client connection. */
  readonly isNeverDuplicated?: boolean;
  /** Whether message faults pass it by, because it does not cross the network. */
  readonly isReliable?: boolean;
  /** Whether the message stays in order with others of its label. Unset for client messages. */
  readonly isOrderedByLabel?: boolean;
  /** Whether the receiver has crashed; used for the trace. */
  readonly isOrphaned?: () => boolean;
}

/** What happened to a message. */
export interface Delivery {
  readonly message: SimulatedMessage;
  readonly sentMs: number;
  /** Whether the plan delayed or dropped this message on purpose. */
  readonly isTargeted: boolean;
  readonly fate: 'arrived' | 'lost' | 'waiting';
}

export interface TraceStep {
  readonly ms: number;
  readonly text: string;
  /** The delivery that led to this step: its handler sent this message, or caused this event. */
  readonly cause: TraceStep | undefined;
  /** The member at which an event happened, if it is known. */
  readonly member?: number | undefined;
  /** Set if the step is a message rather than an event. */
  readonly delivery?: Delivery;
  /** Whether the step is a line of a node's own log, which may be far too long to show. */
  readonly isLog?: boolean | undefined;
  /** Whether the step belongs to a client's further attempts at an operation that keeps failing. */
  readonly isRepeat?: boolean;
}

export type Arrival = SimulatedMessage & { readonly ms: number };

export class RunTrace {
  readonly steps: TraceStep[] = [];
  /** The delivery that the store is handling; undefined while it handles a timer. */
  handling: TraceStep | undefined;
  isRepeating = false;
  /**
   * Every run keeps its deliveries, so that two runs can be compared. Each takes four slots: time,
   * label, sender and receiver. Keeping the message objects alive would slow runs by a fifth.
   */
  private readonly arrivalFields: (number | string | undefined)[] = [];

  constructor(
    readonly isRecording: boolean,
    /** Whether the run yields after each event, so that Node reports a rejection at its cause. */
    readonly locatesRejections = false,
  ) {}

  record(ms: number, text: string, member?: number, isLog?: boolean): void {
    if (!this.isRecording) return;
    this.steps.push({ ms, text, cause: this.handling, member, isLog, isRepeat: this.isRepeating });
  }

  recordArrival(ms: number, { label, from, to }: SimulatedMessage): void {
    this.arrivalFields.push(ms, label, from, to);
  }

  get arrivals(): readonly Arrival[] {
    return Array.from({ length: this.arrivalFields.length / 4 }, (_, i) => {
      const [ms, label, from, to] = this.arrivalFields.slice(4 * i, 4 * i + 4);
      return { ms, label, from, to } as Arrival;
    });
  }

  recordDelivery(ms: number, fate: string, delivery: Delivery, cause?: TraceStep): void {
    const step = { ms, text: `${messageName(delivery.message)} ${fate}`, cause, delivery };
    this.steps.push(step);
    if (delivery.fate === 'arrived') this.handling = step;
  }

  /** Records an operation's result, merged with its invocation if no step came between them. */
  recordEnd(ms: number, text: string, end: string): void {
    const latest = this.steps.at(-1);
    if (latest?.text === text && latest.ms === ms) this.steps.pop();
    this.record(ms, `${text} -> ${end}`);
  }
}

export function messageName({ label, from, to }: SimulatedMessage): string {
  if (from === undefined && to === undefined) return label;
  return `${from ?? 'client'} to ${to ?? 'client'}: ${label === '' ? 'a message' : label}`;
}

export function formatRequest({ f, key, value }: Request): string {
  const args = [key, value === undefined ? undefined : formatValue(value)];
  return `${f}(${args.filter((arg) => arg !== undefined).join(', ')})`;
}

export function formatResponse({ outcome, value, error }: OperationResponse): string {
  if (outcome === 'info') return `unknown: ${error}`;
  if (outcome === 'fail') return error === undefined ? 'failed' : `failed: ${error}`;
  return formatValue(value);
}
