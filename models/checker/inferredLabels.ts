/**
 * Infers which operations are equivalent if a model defines no `label`, to keep the search fast.
 *
 * The cost of a search depends on which operations are equivalent: twenty increments by twenty
 * clients are either one action or twenty. If a model has no `label`, its step receives proxies
 * that record which fields it reads. Operations of the same name are equivalent if they differ only
 * in fields that were never read (process, time, revision). When the step reads a new field, the
 * search restarts with labels that include it. An unread field cannot have affected a result, so a
 * finished search depends only on what is in the labels.
 */

import type { Operation } from '../../src/history';
import type { Budget } from './budget';
import type { Decision, Partition } from './decider';
import { decideBySearch } from './searchDecider';
import { getOrInsert } from '../lookups';
import type { Model } from '../model';
import { stateText } from './stateText';

/** The fields that the model has read, per operation name. */
class AccessedFields {
  private readonly fields = new Map<string, Set<string>>();
  size = 0;

  /** Returns a proxy that records the fields that are read. If `isStrict`, a new one throws. */
  track(operation: Operation, isStrict: boolean): Operation {
    const fields = getOrInsert(this.fields, operation.f, () => new Set());
    const get = (_: Operation, field: string | symbol): unknown => {
      if (typeof field === 'string' && field !== 'f' && !fields.has(field)) {
        fields.add(field);
        this.size++;
        if (isStrict) throw new Error(`the labels of ${operation.f} do not include "${field}"`);
      }
      return Reflect.get(operation, field);
    };
    return new Proxy(operation, { get });
  }

  /** Builds a label from the operation's name and the values of the accessed fields. */
  labelOf(operation: Operation): string {
    const label: string[] = [JSON.stringify(operation.f)];
    for (const field of this.fields.get(operation.f) ?? []) {
      const isPresent = Object.hasOwn(operation, field);
      label.push(isPresent ? String(stateText(operation[field as keyof Operation])) : '-');
    }
    return label.join(' ');
  }
}

/** Runs the linearizability search; if the model has no `label` function, infers one. */
export function decideWithInferredLabels<State>(
  part: Partition,
  model: Model<State>,
  budget: Budget,
): Decision {
  if (model.label !== undefined) return decideBySearch(part, model, budget);
  const accessedFields = new AccessedFields();
  probeFieldReads(part, model, accessedFields);
  for (;;) {
    const sizeBefore = accessedFields.size;
    try {
      const decision = decideBySearch(part, trackingModel(model, accessedFields), budget);
      if (accessedFields.size === sizeBefore) return decision;
    } catch (error) {
      // If the model read a new field, the labels were incomplete: ignore the error and retry.
      if (accessedFields.size === sizeBefore) throw error;
    }
  }
}

/** Runs one step per operation name and outcome to record the fields that the model reads. */
function probeFieldReads<State>(
  { operations }: Partition,
  model: Model<State>,
  accessedFields: AccessedFields,
): void {
  const seenKinds = new Set<string>();
  for (const operation of operations) {
    const kind = `${operation.f} ${operation.outcome}`;
    if (seenKinds.has(kind)) continue;
    seenKinds.add(kind);
    const tracked = accessedFields.track(operation, false);
    try {
      model.effect?.(tracked);
      model.step(model.init(), tracked);
    } catch {
      // Ignore it: the operation may just be invalid in the initial state.
    }
  }
}

/** Wraps the model so that reading an unrecorded field in `step` or `effect` aborts the search. */
function trackingModel<State>(model: Model<State>, accessedFields: AccessedFields): Model<State> {
  const proxies = new Map<Operation, Operation>();
  const track = (operation: Operation): Operation =>
    getOrInsert(proxies, operation, () => accessedFields.track(operation, true));
  const { effect, step } = model;
  return {
    ...model,
    step: (state, operation) => step(state, track(operation)),
    ...(effect === undefined ? {} : { effect: (operation) => effect(track(operation)) }),
    label: (operation) => accessedFields.labelOf(operation),
  };
}
