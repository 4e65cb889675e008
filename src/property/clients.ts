/**
 * Clients that execute a plan, one operation at a time each, and record the history.
 *
 * Invariant: the history contains only what the clients know. An error or a missing response is an
 * indeterminate outcome, after which the client continues as a new process.
 */

import { counted } from '../base/helpers/words';
import type { FaultRecord, Operation } from '../history';
import type { Plan, PlannedOperation } from './plan';
import type { OperationResponse, Request, ModelOperations } from './vocabulary';

const NS_PER_MS = 1_000_000;

/** An operation that has been invoked and may still complete. */
export interface OpenOperation {
  /** The process name, as shown in the trace. */
  readonly process: string;
  readonly request: Request;
  isOpen: boolean;
  /** The errors after which the client tried again, so that a timeout can name them. */
  readonly rejections: { count: number; latest: string };
  /** Completes the operation and records its response in the history. */
  end(response: OperationResponse): void;
}

export function noteRejection(
  { rejections }: Pick<OpenOperation, 'rejections'>,
  node: number,
  error: string,
): void {
  rejections.count++;
  rejections.latest = `node ${node}: ${error}`;
}

/** Says why an operation has no result when its time is up. */
export function timeoutText({ rejections }: OpenOperation, timeoutMs: number): string {
  if (rejections.count === 0) return `no response in ${timeoutMs} ms`;
  const errors = counted(rejections.count, 'rejection');
  return `no result in ${timeoutMs} ms, after ${errors}, the last from ${rejections.latest}`;
}

export class PlanClients {
  readonly operations: Operation[] = [];
  readonly faults: FaultRecord[] = [];
  private readonly processes: number[];
  private readonly lastObserved = new Map<string, unknown>();
  private eventCount = 0;
  private nextValue = 0;
  private nextProcess: number;

  constructor(
    readonly plan: Plan,
    private readonly vocabulary: ModelOperations,
    private readonly now: () => number,
  ) {
    const maxClient = plan.operations.reduce((most, { client }) => Math.max(most, client), 0);
    this.processes = Array.from({ length: maxClient + 1 }, (_, client) => client);
    this.nextProcess = maxClient + 1;
  }

  /** Returns each client's planned operations, in order. */
  queues(): readonly (readonly PlannedOperation[])[] {
    return this.processes.map((_, client) =>
      this.plan.operations.filter((operation) => operation.client === client),
    );
  }

  /** Invokes an operation. Returns undefined if it is pointless, e.g. releasing an unheld lock. */
  begin({ client, f, argument }: PlannedOperation): OpenOperation | undefined {
    const nextValue = (): number => this.nextValue++;
    const observationKey = (key: string | undefined): string => `${client} ${key ?? ''}`;
    const request = this.vocabulary.request(client, f, argument, nextValue, (key) =>
      this.lastObserved.get(observationKey(key)),
    );
    if (request === undefined) return undefined;
    const call = this.now() * NS_PER_MS;
    const id = this.operations.length;
    const operation: { -readonly [Field in keyof Operation]: Operation[Field] } = {
      id,
      process: (this.processes[client] ??= this.nextProcess++),
      f,
      key: request.key,
      input: request.value,
      output: undefined,
      call,
      return: Infinity,
      outcome: 'info',
      callIndex: this.eventCount++,
      returnIndex: Infinity,
    };
    this.operations.push(operation);
    const process = `process ${operation.process}`;
    const open: OpenOperation = {
      request,
      process: operation.process === client ? process : `${process} (client ${client})`,
      isOpen: true,
      rejections: { count: 0, latest: '' },
      end: (response) => {
        if (!open.isOpen) return;
        open.isOpen = false;
        const { outcome, value, error } = response;
        if (error !== undefined) operation.error = error;
        if (outcome === 'info') {
          this.processes[client] = this.nextProcess++;
          return;
        }
        operation.return = this.now() * NS_PER_MS;
        operation.returnIndex = this.eventCount++;
        operation.output = value;
        operation.outcome = outcome;
        // Remember the value for this client's next cas; undefined if the model has no compares.
        const learned =
          outcome === 'ok' ? this.vocabulary.observedValue(request, response) : undefined;
        if (learned !== undefined) this.lastObserved.set(observationKey(request.key), learned);
      },
    };
    return open;
  }

  fault(fault: string, phase: FaultRecord['phase']): void {
    this.faults.push({ fault, phase, targets: [], time: this.now() * NS_PER_MS });
  }
}
