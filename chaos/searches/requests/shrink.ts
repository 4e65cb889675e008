/** Shrinks a failing sequence, likeliest candidates first, since each attempt queries the store. */
import { NaiveModel } from '../../../models/oracle/naiveModel';
import { op, mapFields } from '../../../src/history';
import { simplerMessages } from '../../plans/calls/text';
import { featuresOf } from '../../plans/format/requestFeatures';
import { isTxnOperation, Shrinker, simplerRequests } from '../../plans/shrink/shrinker';
import {
  hasRestart,
  isModelStep,
  type Sequence,
  type SequenceStep,
} from '../../plans/draw/sequences';
import { arePlainTraits, traitsOf } from '../../plans/format/requestTraits';

/** Longer sequences first lose their middle, since removing steps one by one is too slow. */
const LONG_SEQUENCE = 25;
const EDGE_STEPS = 4;

/** Shrinks `failing` while `fails` still returns true. `at` is the index of the failing step. */
export async function shrink(
  failing: Sequence,
  fails: (steps: Sequence) => Promise<boolean>,
  at = failing.length - 1,
): Promise<Sequence> {
  const shrinker = new Shrinker(failing, async (steps) =>
    steps.length > 0 && (await fails(steps)) ? steps : undefined,
  );
  // Try the failing request alone first, which is usually enough. Later ones never matter.
  const head = failing.slice(0, at + 1);
  const cuts = [head.slice(-1), ...(at >= LONG_SEQUENCE ? [cutMiddle(head)] : []), head];
  await shrinker.tryFirst(cuts.filter(({ length }) => length < failing.length));
  // Restarts make each attempt slow, so try early on to drop all unusual steps.
  const isPlain = traitsOf(shrinker.best).map(arePlainTraits);
  if (hasRestart(shrinker.best) && isPlain.includes(false))
    await shrinker.tryFirst([shrinker.best.filter((_, i) => isPlain[i])]);
  // Repeat until nothing shrinks, since one simplification can make another possible.
  for (let before = Infinity; weightOf(shrinker.best) < before;) {
    before = weightOf(shrinker.best);
    for (const simplified of [withPlainSetup, withUsualKeys, withUsualValues]) {
      const candidate = simplified(shrinker.best);
      if (weightOf(candidate) < weightOf(shrinker.best)) await shrinker.tryFirst([candidate]);
    }
    await shrinker.tryParts(
      (steps) => steps,
      (_, steps) => steps,
      shiftRevisions,
    );
    for (const i of shrinker.best.keys())
      await shrinker.tryAny((steps) => simplerSteps(steps[i]!).map((one) => steps.with(i, one)));
    if (weightOf(shrinker.best) === 0 || shrinker.best.some(({ f }) => f === 'call')) break;
  }
  return shrinker.best;
}

function weightOf(steps: Sequence): number {
  return featuresOf(steps).flat().length;
}

/** Replaces all steps but the last with plain puts and deletes that have the same effect. */
function withPlainSetup(steps: Sequence): Sequence {
  const model = new NaiveModel();
  const setup = steps.slice(0, -1).flatMap((step): Sequence => {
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
function withUsualKeys(steps: Sequence): Sequence {
  const printable = (key: string): string =>
    key.replaceAll(/[^ -~]/g, (char) => (char < ' ' ? `!${char.charCodeAt(0)}` : '~'));
  const simplifyKey = (key: string): string => (key === '\0' ? key : printable(key));
  return steps.map((step) => {
    if (!isTxnOperation(step)) return step;
    const isSingle = step.f !== 'txn' && !('end' in step.value);
    return mapFields(step, { key: isSingle ? printable : simplifyKey, end: simplifyKey });
  });
}

function withUsualValues(steps: Sequence): Sequence {
  return steps.map((step) => {
    const isEmptyPut = step.f === 'put' && step.value.value === '' && !step.value.ignoreValue;
    return isEmptyPut ? { ...step, value: { ...step.value, value: ' ' } } : step;
  });
}

/**
 * Keeps the first steps (the setup), the last few steps (a crash can come a few requests after its
 * cause), and any other call of an RPC that those last steps use.
 */
function cutMiddle(steps: Sequence): Sequence {
  const lastSteps = steps.slice(-EDGE_STEPS);
  const sharesRpc = (step: SequenceStep): boolean =>
    step.f === 'call' && lastSteps.some((other) => other.f === 'call' && other.rpc === step.rpc);
  const before = steps.slice(0, -EDGE_STEPS).filter((step, i) => i < EDGE_STEPS || sharesRpc(step));
  return [...before, ...lastSteps];
}

function simplerSteps(step: SequenceStep): Sequence {
  if (step.f !== 'call') return simplerRequests(step);
  return simplerMessages(step.request).map((request) => ({ ...step, request }));
}

/** Lowers the revisions of compactions after `offset` earlier writes were removed. */
function shiftRevisions(steps: Sequence, offset: number): Sequence | undefined {
  const hasRevision = ({ f }: SequenceStep): boolean => f === 'compact';
  if (!steps.some(hasRevision)) return undefined;
  const revision = (rev: number): number => Math.max(1, rev - offset);
  return steps.map((step) => (hasRevision(step) ? mapFields(step, { revision }) : step));
}
