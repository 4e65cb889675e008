/**
 * The symptoms of a failed plan. A symptom says what was wrong without any value, so it stays the
 * same while a plan shrinks. Its id may have a subject after a colon, as in `no-space:put`.
 *
 * Each id also has a phrase. Signatures, traits and the plans of earlier releases hold the phrase,
 * so it must never change.
 */
import { findingKinds } from '../../../models';
import { requestNames, type Request } from './requestShapes';

/** These name their defect, whatever the plan. Later cases ignore them, and keep their steps. */
export const selfExplaining = {
  'unordered-limit': 'limit without a sort order',
  'stale-comparison': 'txn without operations',
  'written-twice': 'key written twice',
  'written-twice-nested': 'key written twice with a nested delete',
  'written-twice-open': 'key written twice with an open-ended delete',
  'needless-token': 'token rejected without authentication',
  'shared-peer-url': 'peer URL of two members',
  'kept-alarms': 'alarms kept after disarming all',
} as const;

const withoutSubject = {
  ...selfExplaining,
  'endless-stop': 'endless stop',
  'no-token-expiry': 'no token expiry',
  'no-progress': 'no progress',
  'wrong-leases': 'leases of many',
  'no-reads': 'no reads',
  'no-valid-token': 'no valid token',
  'no-transfer': 'no transfer',
  'no-joining': 'no joining',
  'no-disarming': 'no disarming',
  'no-expiry': 'no expiry',
  'no-new-watch': 'no new watch',
  'no-cancellation': 'no cancellation',
  'no-last-fragment': 'no last fragment',
  'wrong-members': 'member list',
  'missing-writes': 'missing writes',
  'damaged-data': 'damaged data',
  'unrepeatable-read': 'unrepeatable read',
  'lingering-key': 'lingering key',
  'learner-panics': 'learner panics',
  'stream-ended': 'stream ended',
  'early-progress': 'early progress',
  'watch-cancelled': 'watch cancelled',
  'wrong-versions': 'versions',
  'wrong-revision': 'counting',
  'older-revision': 'revisionsBack',
  'no-revision': 'headers',
  'reused-revision': 'reused revision',
  'early-expiry': 'early expiry',
  'uncaused-change': 'uncaused change',
  'phantom-write': 'phantom write',
  'doubled-write': 'doubled write',
} as const;

/** The subject is the name of a request. The model compares these fields of its response. */
const ofFields = {
  'wrong-kvs': 'kvs of',
  'wrong-key': 'key of',
  'wrong-value': 'value of',
  'wrong-create': 'create of',
  'wrong-mod': 'mod of',
  'wrong-lease': 'lease of',
  'wrong-count': 'count of',
  'wrong-more': 'more of',
  'wrong-deleted': 'deleted of',
  'wrong-prevKv': 'prevKv of',
  'wrong-prevKvs': 'prevKvs of',
  'wrong-succeeded': 'succeeded of',
  'wrong-results': 'results of',
  'wrong-isEmpty': 'isEmpty of',
  'wrong-answer': 'answer of',
} as const;

const ofRequests = {
  ...ofFields,
  'wrong-response': 'response of',
  'wrong-error': 'error of',
  'wrong-order': 'order of',
  'keys-only-lease': 'lease of a keys-only range of',
  rejected: 'rejected of',
  denied: 'denied of',
  'no-space': 'rejected for lack of space of',
  'ignored-permissions': 'served despite permissions of',
  'ignored-limits': 'served despite limits of',
  'ignored-NOSPACE': 'served despite NOSPACE of',
  'ignored-CORRUPT': 'served despite CORRUPT of',
  'ignored-validity': 'served despite request of',
  'no-response': 'no',
  hang: 'hang of',
  stale: 'stale',
  uneven: 'uneven',
  'unexpectedly-served': 'served',
  'unexpectedly-rejected': 'rejected',
} as const;

/** The parts of a member's state that are compared with other members, or after a restart. */
const stateParts = [
  'keys',
  'other-keys',
  'leases',
  'users-and-roles',
  'authentication',
  'alarms',
  'members',
  'leased-keys',
  'short-leases',
  'revision',
  'raised-alarms',
  'hash',
  'past-keys',
] as const;
export type StatePart = (typeof stateParts)[number];

/** What a member must keep doing while a quorum is healthy. */
export const progressKinds = ['events', 'expiry', 'writes', 'reads'] as const;
export type ProgressKind = (typeof progressKinds)[number];

/** The symptoms of a wrong revision in a header. */
export const headerSymptoms = ['wrong-revision', 'older-revision', 'no-revision'] as const;

const roles = ['voter', 'learner', 'removed'] as const;
export type Role = (typeof roles)[number];

/** How a response differs from the model's. With the name of its request, this is a symptom. */
export type Difference = keyof typeof ofRequests;

/** The subject is declared elsewhere: a kind of finding, a rule, a field or a signature. */
const openFamilies = ['watch', 'rule', 'ledger', 'crash', 'field', 'safeguard'] as const;

export type Symptom =
  | keyof typeof withoutSubject
  | `${Difference}:${Request['f']}`
  | `${'diverged' | 'changed'}:${StatePart}`
  | `blocked:${ProgressKind}`
  | `uneven-change:from-${Role}-to-${Role}`
  | `${(typeof openFamilies)[number]}:${string}`;

/** Whether a whole service lacks its headers or its status codes. */
export function isOfEnvelope(symptom: string): boolean {
  return /^field:\w+\.(?:header|code)$/.test(symptom);
}

export function isSelfExplaining(symptom: Symptom): boolean {
  return symptom in selfExplaining || isOfEnvelope(symptom);
}

export function differenceInField(field: string): Difference {
  return `wrong-${field}` in ofFields ? (`wrong-${field}` as Difference) : 'wrong-answer';
}

export function phraseOf(symptom: Symptom): string {
  if (symptom in withoutSubject) return withoutSubject[symptom as keyof typeof withoutSubject];
  const [family = '', subject = ''] = symptom.split(/:(.*)/);
  if (family in ofRequests) return `${ofRequests[family as Difference]} ${subject}`;
  if (family === 'crash') return symptom;
  const isOpen = openFamilies.some((name) => name === family);
  return isOpen ? `${family} ${subject}` : symptom.replaceAll(/[:-]/g, ' ');
}

const withSubjects = (families: readonly string[], subjects: readonly string[]) =>
  families.flatMap((family) => subjects.map((subject) => `${family}:${subject}` as Symptom));

const declared: readonly Symptom[] = [
  ...(Object.keys(withoutSubject) as Symptom[]),
  ...withSubjects(Object.keys(ofRequests), requestNames),
  ...withSubjects(['diverged', 'changed'], stateParts),
  ...withSubjects(['blocked'], progressKinds),
  ...roles.flatMap((from) => roles.map((to) => `uneven-change:from-${from}-to-${to}` as const)),
  ...withSubjects(['watch'], [...Object.keys(findingKinds), 'excess-watch-response']),
];

/** Returns the symptoms by which a plan shows a wrong field, or a violated rule for watches. */
export function symptomsOfField(field: string): readonly Symptom[] {
  if (field === 'version') return ['wrong-versions'];
  if (field === 'revision') return headerSymptoms;
  if (field === 'watch-atomic') return ['watch:split'];
  // Any other field says what a request has done, which a plan must know.
  if (!/^(?:create|mod|(?:keys-only-)?lease|count|more|deleted)$/.test(field)) return [];
  const families = field.endsWith('lease') ? ['keys-only-lease'] : [];
  return withSubjects([`wrong-${field}`, ...families], requestNames);
}

/** Returns the symptom with this id or phrase; undefined if there is none. */
export function symptomNamed(name: string): Symptom | undefined {
  if (/^(?:rule|ledger|crash|field|safeguard)[: ]./.test(name))
    return name.replace(/[: ]/, ':') as Symptom;
  return declared.find((one) => one === name) ?? declared.find((one) => phraseOf(one) === name);
}
