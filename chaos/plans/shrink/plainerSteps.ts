/** Edits of all steps at once, which a change of one step at a time could not make. */
import { NaiveModel } from '../../../models/oracle/naiveModel';
import { mapFields, op } from '../../../src/history';
import type { Step } from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import { isModelStep } from '../format/sequence';

type Steps = readonly Step[];

/** Replaces all steps but the last with plain puts and deletes that have the same effect. */
export function withPlainSetup(steps: Steps): Steps {
  const model = new NaiveModel();
  const setup = steps.slice(0, -1).flatMap((step): Steps => {
    if (!isModelStep(step) || step.f === 'compact') return [step];
    const { revision } = model;
    model.apply(step);
    return model.events
      .slice(revision + 1)
      .flat()
      .map(({ type, kv }) => (type === 'put' ? op.put(kv.key, kv.value) : op.delete(kv.key)));
  });
  return [...setup, ...steps.slice(-1)];
}

/** Makes keys printable, preserving their prefixes and keeping distinct keys distinct. */
export function withUsualKeys(steps: Steps): Steps {
  const printable = (key: string): string =>
    key.replaceAll(/[^ -~]/g, (char) => (char < ' ' ? `!${char.charCodeAt(0)}` : '~'));
  const simplifyKey = (key: string): string => (key === '\0' ? key : printable(key));
  return steps.map((step) => {
    if (!isTxnOperation(step)) return step;
    const isSingle = step.f !== 'txn' && !('end' in step.value);
    return mapFields(step, { key: isSingle ? printable : simplifyKey, end: simplifyKey });
  });
}

export function withUsualValues(steps: Steps): Steps {
  return steps.map((step) => {
    const isEmptyPut = step.f === 'put' && step.value.value === '' && !step.value.ignoreValue;
    return isEmptyPut ? { ...step, value: { ...step.value, value: ' ' } } : step;
  });
}

/** Lowers the revisions of compactions after `offset` earlier writes were removed. */
export function shiftRevisions(steps: Steps, offset: number): Steps | undefined {
  const hasRevision = ({ f }: Step): boolean => f === 'compact';
  if (!steps.some(hasRevision)) return undefined;
  const revision = (rev: number): number => Math.max(1, rev - offset);
  return steps.map((step) => (hasRevision(step) ? mapFields(step, { revision }) : step));
}
