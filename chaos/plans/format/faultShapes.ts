/**
 * The faults that a plan can name. A lasting fault is a step of its own, and ends at `recover`.
 * Any other is the field `fault` of a step, and is active only while that step runs.
 *
 * Each fault is one row of a table here, from which the other files derive their lists.
 */
import { stateNamed } from '../../../src/base/disk/crashState';
import { damageKinds } from '../../cluster/faults/fileDamage';
import {
  fileCallKinds,
  isRepeatable,
  messageKinds,
  type MessageKind,
} from '../../cluster/targets/intercepted';
import type { Capability } from '../../cluster/targets/target';
import {
  byName,
  count,
  listOf,
  memberOr,
  oneOf,
  record,
  shape,
  text,
  type RecordShape,
  type Shape,
  type VariantOf,
} from './shapes';
import { loaded } from './trafficSteps';

interface Row {
  readonly shape: RecordShape;
  /** The fault in the trigger of a defect, most general first. Stored plans hold these names. */
  readonly conditions: readonly string[];
}

type Table = Readonly<Record<string, Row>>;
type ShapesOf<Rows extends Table> = { [F in keyof Rows]: Rows[F]['shape'] };
type FaultIn<Rows extends Table> = VariantOf<ShapesOf<Rows>>;

function shapesOf<Rows extends Table>(rows: Rows): ShapesOf<Rows> {
  const shapes = Object.entries(rows).map(([f, row]) => [f, row.shape]);
  return Object.fromEntries(shapes) as ShapesOf<Rows>;
}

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

const lasting = { member, ...loaded };

/** A fault that is healed by `mendLinks` gets a cluster with proxies between its members. */
export type Healing = 'start' | 'resume' | 'mendLinks';

interface LastingRow extends Row {
  readonly needs: readonly Capability[];
  readonly healedBy: Healing;
  /** Whether the member runs on without a quorum, which its health endpoints must report. */
  readonly isolates: boolean;
}

export const lastingFaults = {
  kill: {
    shape: record({}, lasting),
    conditions: ['restart'],
    needs: ['kill'],
    healedBy: 'start',
    isolates: false,
  },
  stop: {
    shape: record({}, lasting),
    conditions: ['restart', 'stop'],
    needs: ['stop'],
    healedBy: 'start',
    isolates: false,
  },
  pause: {
    shape: record({}, lasting),
    conditions: ['pause'],
    needs: ['pause'],
    healedBy: 'resume',
    isolates: false,
  },
  partition: {
    /** With a `direction`, the member loses only its incoming or its outgoing traffic. */
    shape: record({}, { ...lasting, direction: oneOf('in', 'out') }),
    conditions: ['partition'],
    needs: ['partition'],
    healedBy: 'mendLinks',
    isolates: true,
  },
  power: {
    shape: record({}, { ...lasting, ...loss }),
    conditions: ['restart', 'power'],
    needs: ['power', 'kill'],
    healedBy: 'start',
    isolates: false,
  },
} satisfies Record<string, LastingRow>;

export const lastingShapes = shapesOf(lastingFaults);
export type LastingFault = FaultIn<typeof lastingFaults>;
export const faultNames = Object.keys(lastingFaults) as readonly LastingFault['f'][];

export function faultsHealedBy(healing: Healing): readonly LastingFault['f'][] {
  return faultNames.filter((f) => lastingFaults[f].healedBy === healing);
}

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

interface CallRow extends Row {
  readonly description: string;
  /** The features that the fault uses even if it selects no call. */
  readonly features: readonly ('kill' | 'power' | 'fileCalls')[];
  /** A crash can follow its step. Any other fault takes effect only at a call. */
  readonly isCrash: boolean;
}

export const faultsAtCalls = {
  kill: {
    shape: record({}, atCall),
    conditions: ['restart'],
    description: 'a kill',
    features: ['kill'],
    isCrash: true,
  },
  hold: {
    shape: record({}, atCall),
    conditions: ['with hold'],
    description: 'a held call',
    features: ['kill'],
    isCrash: false,
  },
  power: {
    shape: record({}, { ...atCall, ...loss }),
    conditions: ['restart', 'power'],
    description: 'a power failure',
    features: ['power'],
    isCrash: true,
  },
  error: {
    shape: record({}, { ...atCall, ...loss }),
    conditions: ['restart', 'with error'],
    description: 'an I/O error',
    features: ['kill', 'fileCalls'],
    isCrash: false,
  },
} satisfies Record<string, CallRow>;

/** `member` selects the senders. Default: all. */
const atMessages = (kinds: readonly MessageKind[]) =>
  record({ kinds: listOf(oneOf(...kinds)) }, { member });

interface MessageRow extends Row {
  /** What the fault does, as `chaos/cluster/faults` names it. */
  readonly action: string;
}

const anyMessages = atMessages(messageKinds);
const disturbances = {
  holdMessages: { shape: anyMessages, conditions: ['with holdMessages'], action: 'hold' },
  dropMessages: { shape: anyMessages, conditions: ['with dropMessages'], action: 'drop' },
  repeatMessages: {
    shape: atMessages(messageKinds.filter(isRepeatable)),
    conditions: ['with repeatMessages'],
    action: 'repeat',
  },
} as const satisfies Record<string, MessageRow>;

/** The kill follows the first such message. */
const killsAtMessages = {
  killSender: {
    shape: anyMessages,
    conditions: ['restart', 'with killSender'],
    action: 'killSender',
  },
  killReceiver: {
    shape: anyMessages,
    conditions: ['restart', 'with killReceiver'],
    action: 'killReceiver',
  },
} as const satisfies Record<string, MessageRow>;

export const faultsAtMessages = { ...disturbances, ...killsAtMessages };
export const stepFaults = { ...faultsAtCalls, ...faultsAtMessages };

export type FaultAtCall = FaultIn<typeof faultsAtCalls>;
export type Disturbance = FaultIn<typeof disturbances>;
export type KillAtMessage = FaultIn<typeof killsAtMessages>;
export type FaultAtMessage = Disturbance | KillAtMessage;
export type StepFault = FaultAtCall | FaultAtMessage;

export const callFault: Shape<FaultAtCall> = byName(shapesOf(faultsAtCalls));
export const disturbance: Shape<Disturbance> = byName(shapesOf(disturbances));
export const killAtMessage: Shape<KillAtMessage> = byName(shapesOf(killsAtMessages));
export const stepFault: Shape<StepFault> = byName(shapesOf(stepFaults));

export function isAtMessage(fault: StepFault): fault is FaultAtMessage {
  return fault.f in faultsAtMessages;
}

/** Whether a fault waits for a file call, and does not simply follow its step. */
export function selectsCall({ call, point }: FaultAtCall): boolean {
  return call !== undefined || point !== undefined;
}
