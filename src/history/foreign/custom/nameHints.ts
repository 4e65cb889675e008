/**
 * What the words in an unfamiliar field name say about its role. A field with the expected value
 * fits a faulty run better than the actual result does, so only names can tell the two apart.
 */

import type { FieldRole } from '../../normalize/fieldNames';

/** Matches a word in any of these lists, which are regular expressions separated by spaces. */
function anyOf(...lists: readonly string[]): RegExp {
  return new RegExp(`\\b(?:${lists.join(' ').replaceAll(' ', '|')})\\b`);
}

/** What the test expected or concluded, and what another copy held. */
const expectations = anyOf(
  'expect\\w* exp want\\w* should\\w* intended predict\\w* model\\w* oracle shadow golden truth',
  'correct\\w* reference prev\\w* prior check\\w* assert\\w* verif\\w* verdict',
  'test\\s(?:pass|fail|ok|stat|res|out|err)\\w* replica\\w* follower peer',
);
/** Where or how a request was sent. In `cache_key`, such a word only qualifies the last one. */
const circumstances = anyOf(
  'replica node server served member leader follower peer host rack zone region dc datacenter',
  'term epoch phase round mode consistency conn\\w* client test via proxy role cache last',
);
const namespaces = anyOf(
  'table bucket namespace ns collection keyspace database db tenant prefix folder directory topic',
);
const KEY_NOUN = /^(?:key|path|name|id)$/;

const hints: Readonly<Partial<Record<FieldRole, RegExp>>> = {
  key: anyOf(
    'key name path resource item doc document object row account register reg lock entity',
    'file url uri blob slot cell var variable address addr topic queue record counter',
  ),
  input: anyOf('value val data payload body content text written sent new'),
  output: anyOf('value val result saw seen observed got actual returned fetched received'),
  from: anyOf('from old expect\\w* exp prev\\w* guard compare cmp if'),
  to: anyOf('to new next target desired value val data payload'),
  found: anyOf('found hit has exists? present set defined'),
  error: anyOf(
    'timed? timeout timedout gave errors? errored err exception failed failure aborted',
    'cancell?ed unknown indeterminate uncertain ambiguous pending crashed unacked problem',
    'reset refused disconnected conn\\w*\\slost',
  ),
  outcome: anyOf(
    'outcome status state ok success ack acked acknowledged committed completed done confirmed',
    'answered finished accepted granted got won locked obtained',
  ),
};

/** Splits `expectedValue` or `model.value` into lowercase words. */
function wordsOf(name: string): string {
  const spaced = name.replaceAll(/([a-z])([A-Z])/g, '$1 $2');
  return spaced.toLowerCase().replaceAll(/[^a-z]+/g, ' ');
}

const lastWordOf = (words: string): string => words.trim().split(' ').at(-1)!;

/** Whether a field describes the test, and so holds nothing that was sent to or by the store. */
export function isAnnotation(name: string): boolean {
  const words = wordsOf(name);
  if (expectations.test(words) && !KEY_NOUN.test(lastWordOf(words))) return true;
  return circumstances.test(lastWordOf(words.replace(/ (?:id|by|index) ?$/, '')));
}

/** Whether a field may describe the test after all, as `cached_value` and `node_name` may. */
export function mayBeAnnotation(name: string): boolean {
  const words = wordsOf(name).replace('cached', 'cache');
  return lastWordOf(words) !== 'key' && (expectations.test(words) || circumstances.test(words));
}

/** Whether a field may be the first part of a key, as a table is. */
export const isNamespace = (name: string): boolean => namespaces.test(wordsOf(name));

/** Whether the last part of a dotted name suggests the role. */
export function suggests(name: string, role: FieldRole): boolean {
  return hints[role]?.test(wordsOf(name.slice(name.lastIndexOf('.') + 1))) ?? false;
}
