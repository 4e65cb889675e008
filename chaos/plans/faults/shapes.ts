/**
 * The faults that a plan can name. A lasting fault is a step of its own, and ends at `recover`.
 * Any other is the field `fault` of a step, and is active only while that step runs.
 */
import { stateNamed } from '../../../src/disk/crashState';
import { damageKinds } from '../../faults/fileDamage';
import {
  fileCallKinds,
  isRepeatable,
  messageKinds,
  type MessageKind,
} from '../../targets/intercepted';
import {
  byName,
  count,
  each,
  flag,
  listOf,
  memberOr,
  oneOf,
  record,
  shape,
  text,
  type Shape,
  type VariantOf,
} from '../format/shapes';

const member = memberOr('leader', 'recovered', 'all');

/** What a power failure loses. Default: everything that is unsynced. */
const loss = {
  state: shape<string>(
    'a crash state, such as "rename:member/snap/db"',
    (name) => typeof name === 'string' && stateNamed(name) !== undefined,
  ),
  /** Draws the state from the changes that are unsynced at that moment. */
  seed: count,
};

/** With `isUnderLoad`, other clients write at full speed when the fault comes. */
const lasting = { member, isUnderLoad: flag };

export const lastingFaults = {
  ...each(['kill', 'stop', 'pause'], record({}, lasting)),
  /** With a `direction`, the member loses only its incoming or its outgoing traffic. */
  partition: record({}, { ...lasting, direction: oneOf('in', 'out') }),
  power: record({}, { ...lasting, ...loss }),
};
export type LastingFault = VariantOf<typeof lastingFaults>;

/** Damages a file of a stopped member, reads from that member, and then replaces it. */
export const damage = record(
  { kind: oneOf(...damageKinds) },
  { member: memberOr('leader', 'recovered'), file: text, seed: count },
);

/** Selects a file call. A crash comes when its step ends, unless such a call came first. */
const atCall = {
  member,
  call: oneOf(...fileCallKinds),
  /** The crash point, as `FileCall` names it. */
  point: text,
  /** How many of the selected calls pass before the fault. Default 0. */
  skip: count,
  /** For a crash that selects no call: how long after the start of its step it comes. */
  afterMs: count,
};

const callFaults = {
  ...each(['kill', 'hold'], record({}, atCall)),
  ...each(['power', 'error'], record({}, { ...atCall, ...loss })),
};
export type FaultAtCall = VariantOf<typeof callFaults>;

/** `member` selects the senders. Default: all. */
const atMessages = (kinds: readonly MessageKind[]) =>
  record({ kinds: listOf(oneOf(...kinds)) }, { member });

const disturbances = {
  ...each(['holdMessages', 'dropMessages'], atMessages(messageKinds)),
  repeatMessages: atMessages(messageKinds.filter(isRepeatable)),
};
/** The kill follows the first such message. */
const killsAtMessages = each(['killSender', 'killReceiver'], atMessages(messageKinds));

export type Disturbance = VariantOf<typeof disturbances>;
export type KillAtMessage = VariantOf<typeof killsAtMessages>;
export type FaultAtMessage = Disturbance | KillAtMessage;
export type StepFault = FaultAtCall | FaultAtMessage;

export const callFault: Shape<FaultAtCall> = byName(callFaults);
export const disturbance: Shape<Disturbance> = byName(disturbances);
export const killAtMessage: Shape<KillAtMessage> = byName(killsAtMessages);
export const stepFault: Shape<StepFault> = byName({
  ...callFaults,
  ...disturbances,
  ...killsAtMessages,
});

/** What each fault at a message does, as `chaos/faults` names it. */
export const messageActions = {
  holdMessages: 'hold',
  dropMessages: 'drop',
  repeatMessages: 'repeat',
  killSender: 'killSender',
  killReceiver: 'killReceiver',
} as const satisfies Record<FaultAtMessage['f'], string>;

export function isAtMessage(fault: StepFault): fault is FaultAtMessage {
  return fault.f in messageActions;
}

/** Whether a fault waits for a file call, and does not simply follow its step. */
export function selectsCall({ call, point }: FaultAtCall): boolean {
  return call !== undefined || point !== undefined;
}
