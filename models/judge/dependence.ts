/**
 * Decides whether the responses after a moment depend on the writes before it.
 *
 * The model itself is asked, so this works for any operations: the earlier ones are removed, as if
 * the store had lost everything at that moment. If the rest is still legal, nothing would have
 * noticed that loss. The whole history must be legal.
 */

import type { Operation } from '../../src/history';
import { checkLinearizable } from '../checker/linearizability';
import { partitionHistory } from '../checker/partitions';
import { ILLEGAL, type Model } from '../model';

export interface Moment {
  readonly time: number;
  /** Indeterminate operations sent before this time cannot take effect later. Default: all can. */
  readonly droppedBefore?: number;
  /** Which of the later responses count. Default: all. */
  readonly counts?: (operation: Operation) => boolean;
}

type Operations = readonly Operation[];

/** The reads of Jepsen's checkers, whose models have neither states nor effects. */
const READ_NAME = /^(?:read|dequeue|drain)$/;
const NODES_MAX = 200_000;

export class Dependence<State> {
  private readonly parts: readonly Operations[];
  private readonly orders = new Map<Operations, Operations | undefined>();
  private readonly isJepsenChecker: boolean;

  constructor(
    private readonly operations: Operations,
    private readonly model: Model<State>,
  ) {
    const { criterion, effect, operations: names = [] } = model;
    this.parts = partitionHistory(operations, model).map((part) => part.operations);
    this.isJepsenChecker = Boolean(criterion) && !effect && names.some((f) => READ_NAME.test(f));
  }

  /** The acknowledged operations that may have changed the state. */
  get writes(): Operations {
    return this.operations.filter((operation) => this.mayWrite(operation));
  }

  /** Whether a key was written before the moment and read after it, perhaps with a newer value. */
  isKeyRead(moment: Moment, operations = this.operations): boolean {
    const writes = operations.filter((op) => op.return <= moment.time && this.mayWrite(op));
    const keys = new Set(writes.map(({ key }) => key));
    // An operation without a key, such as a scan or a transaction, may touch any.
    const isWritten = (key?: string): boolean =>
      key === undefined || keys.has(undefined) || keys.has(key);
    return (
      keys.size > 0 &&
      operations.some((op) => isLater(op, moment) && this.mayRead(op) && isWritten(op.key))
    );
  }

  /** Whether some response after the moment would be illegal without the writes before it. */
  isWriteRead(moment: Moment): boolean {
    const { time, droppedBefore = -Infinity } = moment;
    const remains = (op: Operation): boolean =>
      op.outcome === 'info' ? op.call >= droppedBefore : op.return > time;
    return this.parts.some((part) => {
      if (!part.some((op) => op.return <= time && this.mayWrite(op))) return false;
      if (!part.some((op) => isLater(op, moment) && this.mayRead(op))) return false;
      // Some of these checkers accept any past, so they cannot be asked.
      if (this.isJepsenChecker) return true;
      const order = this.orderOf(part);
      if (order !== undefined) return this.failsReplay(order.filter(remains), moment);
      const rest = part
        .filter(remains)
        .map((op) => (isLater(op, moment) ? op : asIndeterminate(op)));
      const { verdict } = checkLinearizable(rest, this.model, { nodesMax: NODES_MAX });
      return verdict === 'unknown' ? this.isKeyRead(moment, part) : verdict === 'fail';
    });
  }

  private mayWrite(operation: Operation): boolean {
    if (operation.outcome !== 'ok') return false;
    return this.isJepsenChecker
      ? !READ_NAME.test(operation.f)
      : this.model.effect?.(operation) !== 'observe';
  }

  private mayRead(operation: Operation): boolean {
    if (operation.outcome !== 'ok') return false;
    if (this.isJepsenChecker) return READ_NAME.test(operation.f);
    const effect = this.model.effect?.(operation);
    return effect !== 'overwrite' && effect !== 'update';
  }

  /**
   * Returns a linearization for a model without a fast algorithm. Another search would be slow, and
   * could rebuild the value of a counter from requests that never took effect.
   */
  private orderOf(part: Operations): Operations | undefined {
    const { model, orders } = this;
    if (model.criterion ?? model.deciders?.length) return undefined;
    if (!orders.has(part)) {
      const nodesMax = NODES_MAX + 10 * part.length;
      orders.set(part, checkLinearizable(part, model, { nodesMax }).partitions[0]?.order);
    }
    return orders.get(part);
  }

  private failsReplay(order: Operations, moment: Moment): boolean {
    let state = this.model.init();
    for (const operation of order) {
      let next: State | typeof ILLEGAL;
      try {
        next = this.model.step(state, operation);
      } catch {
        // A custom model need not expect a state that lacks what the operation refers to.
        next = ILLEGAL;
      }
      if (next !== ILLEGAL) state = next;
      else if (isLater(operation, moment)) return true;
    }
    return false;
  }
}

function isLater(operation: Operation, { time, counts }: Moment): boolean {
  return (
    operation.call >= time &&
    operation.return > time &&
    operation.outcome !== 'info' &&
    (counts?.(operation) ?? true)
  );
}

function asIndeterminate(operation: Operation): Operation {
  return {
    ...operation,
    outcome: 'info',
    output: undefined,
    return: Infinity,
    returnIndex: Infinity,
  };
}
