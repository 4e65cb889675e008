/** Generators of faults. Each kind is as likely as any other that a case has. */
import fc from 'fast-check';

import { damageKinds } from '../../cluster/faults/fileDamage';
import { isRepeatable, messageKinds } from '../../cluster/targets/intercepted';
import { oneIn } from './requests';
import { isRequest, type Step } from '../format/plan';
import { isTxnOperation } from '../format/requestShapes';
import { faultsAtMessages, type FaultAtMessage, type StepFault } from '../format/faultShapes';

/** The features that give faults to the steps of a case. */
interface Setting {
  readonly members: number;
  readonly has: (name: 'kill' | 'power' | 'fileCalls' | 'messages' | 'tls') => boolean;
}

const seeds = fc.nat(999_999);

/** Half of all power failures lose everything that is unsynced, and the others a drawn part. */
export const losses: fc.Arbitrary<{ readonly seed?: number }> = fc.oneof(
  fc.constant({}),
  seeds.map((seed) => ({ seed })),
);

/** Most calls are writes and syncs, so the rare ones must be asked for. */
const calls = fc.record({
  call: fc.constantFrom('write', 'write', 'sync', 'sync', 'rename', 'create', 'delete'),
  skip: fc.nat(2),
});

const messages = fc.shuffledSubarray([...messageKinds], { minLength: 1, maxLength: 6 });

const atMessage = (
  f: FaultAtMessage['f'],
  { has }: Setting,
): readonly fc.Arbitrary<StepFault>[] => {
  // Raft messages cannot be read through TLS.
  if (!has('messages') || has('tls')) return [];
  const isAllowed = f === 'repeatMessages' ? isRepeatable : () => true;
  return [messages.map((kinds) => ({ f, kinds: kinds.filter(isAllowed) }))];
};

/** A crash follows its step or, if the case has that feature, may interrupt it at a call. */
const moments = ({ has }: Setting): fc.Arbitrary<object> =>
  has('fileCalls') ? fc.oneof(fc.constant({}), calls) : fc.constant({});

/** The generators of each fault that a step can have; none if the case lacks its feature. */
const generators: Record<StepFault['f'], (setting: Setting) => readonly fc.Arbitrary<StepFault>[]> =
  {
    kill: (setting) =>
      setting.has('kill') || setting.has('fileCalls')
        ? [moments(setting).map((at) => ({ f: 'kill', ...at }))]
        : [],
    power: (setting) =>
      setting.has('power')
        ? [fc.tuple(moments(setting), losses).map(([at, loss]) => ({ f: 'power', ...at, ...loss }))]
        : [],
    error: ({ has }) => (has('fileCalls') ? [calls.map((at) => ({ f: 'error', ...at }))] : []),
    // A held call matters only beside other work, which the crash sweep provides.
    hold: () => [],
    holdMessages: (setting) => atMessage('holdMessages', setting),
    dropMessages: (setting) => atMessage('dropMessages', setting),
    repeatMessages: (setting) => atMessage('repeatMessages', setting),
    killSender: (setting) => atMessage('killSender', setting),
    killReceiver: (setting) => atMessage('killReceiver', setting),
  };

/** One step in so many has a fault. A kind of step that a case has few of gets more of them. */
const stepsPerFault = { keyRequest: 24, otherRequest: 8, recovery: 2 };

/** Draws the fault of a step, if it gets one. */
export function faultsOf(step: Step, setting: Setting): fc.Arbitrary<StepFault | undefined> {
  const families = Map.groupBy(Object.entries(generators), ([f]) => f in faultsAtMessages || f);
  const choices = [...families.values()]
    .map((family) => family.flatMap(([, generate]) => generate(setting)))
    .filter((family) => family.length > 0)
    .map((family) => fc.oneof(...family));
  const canHaveFault = step.f === 'recover' || (isRequest(step) && step.clients === undefined);
  if (!canHaveFault || choices.length === 0) return fc.constant(undefined);
  const isOfKeys = isTxnOperation(step) || step.f === 'call';
  const kind = step.f === 'recover' ? 'recovery' : isOfKeys ? 'keyRequest' : 'otherRequest';
  return fc
    .tuple(oneIn(stepsPerFault[kind]), fc.oneof(...choices))
    .map(([hasOne, fault]) => (hasOne ? fault : undefined));
}

export const damageSteps = ({ members }: Setting): fc.Arbitrary<Step> =>
  fc
    .record({ kind: fc.constantFrom(...damageKinds), member: fc.nat(members - 1), seed: seeds })
    .map((fields) => ({ f: 'damage', ...fields }));
