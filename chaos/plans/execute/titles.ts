/** The title of a failure, which states what went wrong as far as its symptom proves that. */
import { rangeOptions } from '../../../src/history';
import { listed } from '../../../src/base/helpers/words';
import { crashFinding } from '../../stage/checks/crash';
import { kinds } from '../format/kinds';
import type { Request } from '../format/plan';
import type { Difference, Symptom } from '../format/symptoms';
import type { Failure } from './failure';

const facts: Partial<Record<Symptom, string>> = {
  'unordered-limit': 'A range with a sort target and a limit returns the wrong keys',
  'written-twice-nested': 'A transaction with a nested delete changes one key twice',
  'written-twice-open': 'A transaction with an open-ended delete changes one key twice',
  'stale-comparison': 'A transaction without operations compares stale data',
  'blocked:events': 'A member delivered no events while another party was silent',
  'blocked:expiry': 'A lease did not expire while another party was silent',
  'blocked:writes': 'A member served no writes while another party was silent',
  'blocked:reads': 'A member served no reads while another party was silent',
};

const predicates: Readonly<Record<Difference, string>> = {
  'wrong-kvs': 'returns the wrong keys',
  'wrong-key': 'returns the wrong key',
  'wrong-value': 'returns the wrong value',
  'wrong-create': 'returns the wrong create revision',
  'wrong-mod': 'returns the wrong mod revision',
  'wrong-lease': 'returns the wrong lease',
  'wrong-count': 'returns the wrong count',
  'wrong-more': 'is wrong about whether there are more keys',
  'wrong-deleted': 'returns the wrong number of deleted keys',
  'wrong-prevKv': 'returns the wrong previous value',
  'wrong-prevKvs': 'returns the wrong previous values',
  'wrong-succeeded': 'takes the wrong branch',
  'wrong-results': 'returns the wrong results',
  'wrong-isEmpty': 'returns the wrong kind of result',
  'wrong-answer': 'returns the wrong result',
  'wrong-response': 'returns the wrong result',
  'wrong-error': 'is rejected with the wrong error',
  'wrong-order': 'gets a response that no order of the requests explains',
  'keys-only-lease': 'returns the wrong lease',
  rejected: 'is rejected although it is valid',
  denied: 'is denied although the roles of its user permit it',
  'no-space': 'is rejected for lack of space although the store has space',
  'ignored-permissions': 'is served although the roles of its user do not permit it',
  'ignored-limits': 'is served although it exceeds a limit',
  'ignored-NOSPACE': 'is served although the NOSPACE alarm forbids it',
  'ignored-CORRUPT': 'is served although the CORRUPT alarm forbids it',
  'ignored-validity': 'is served although it is invalid',
  'no-response': 'keeps failing although its member serves reads',
  hang: 'gets no response from a healthy member',
  stale: 'misses a write that had completed before it began',
  uneven: 'is served by one member and rejected by another',
  'unexpectedly-served': 'is served although it must be rejected',
  'unexpectedly-rejected': 'is rejected although it is valid',
};

const nouns: Partial<Record<Request['f'], string>> = {
  range: 'range',
  rangeStream: 'streamed range',
  put: 'put',
  delete: 'delete',
  txn: 'transaction',
  compact: 'compaction',
  watch: 'watch',
};

const optionNames: Readonly<Record<string, string>> = Object.fromEntries(
  rangeOptions.flatMap(({ name, noun }) => (noun === undefined ? [] : [[name, noun]])),
);

/** More options than this would hide the fact. The counterexample has them all. */
const OPTIONS_MAX = 2;

function subjectOf(name: string, sent: Request | undefined): string {
  const noun = nouns[name as Request['f']] ?? `${sent?.f === 'call' ? sent.rpc : name} request`;
  const hasOptions = sent?.f === 'range' || sent?.f === 'put' || sent?.f === 'delete';
  const options = Object.entries(hasOptions ? sent.value : {})
    .filter(([option, value]) => value === true || (option in optionNames && value))
    .map(([option]) => optionNames[option] ?? option);
  const isTelling = options.length > 0 && options.length <= OPTIONS_MAX;
  const article = /^[aeio]/.test(noun) ? 'An' : 'A';
  return `${article} ${noun}${isTelling ? ` with ${listed(options)}` : ''}`;
}

type Titled = Pick<Failure, 'kind' | 'symptom'> & { readonly sent?: Request | undefined };

function factOf({ kind, symptom, sent }: Titled): string {
  const [family = '', subject = ''] = symptom.split(/:(.*)/);
  const part = subject === 'members' ? 'member list' : subject.replaceAll('-', ' ');
  if (family === 'diverged' && kind !== kinds.hashes)
    return `Replicas diverged: members differ in their ${part}`;
  if (family === 'changed' && kind === kinds.changedByRestart)
    return `A restart changed the ${part} of a member`;
  if (!(family in predicates)) return facts[symptom] ?? kind.failureTitle;
  return `${subjectOf(subject, sent)} ${predicates[family as Difference]}`;
}

/** `traits` name the defect of a shrunk plan. The fact already has the options of its request. */
export function titleOf(
  failure: Titled & Pick<Failure, 'crash'>,
  traits: readonly string[] = [],
): string {
  const { crash, sent } = failure;
  if (crash !== undefined) return crashFinding(crash, 'explore').title;
  const others = traits.filter(
    (trait) => trait !== sent?.f && !trait.startsWith(`${sent?.f} with `),
  );
  return factOf(failure) + (others.length === 0 ? '' : ` (${others.join(', ')})`);
}
