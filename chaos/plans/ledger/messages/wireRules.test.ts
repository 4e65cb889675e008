import type { MessageFields, MessageKind } from '../../../cluster/targets/intercepted';
import { WireRules } from './wireRules';

function message(kind: MessageKind, route: string, term: number, more = {}): MessageFields {
  const [from, to] = route.split('>') as [string, string];
  return { kind, from, to, term, logTerm: 0, index: 0, commit: 0, isRejection: false, ...more };
}

const asks = (route: string, term: number, index: number, logTerm: number) =>
  message('vote', route, term, { index, logTerm });
const grants = (route: string, term: number) => message('voteResponse', route, term);
const confirms = (route: string, term: number, index: number) =>
  message('appendResponse', route, term, { index });
const announces = (route: string, term: number, commit: number) =>
  message('heartbeat', route, term, { commit });

/** Returns the broken rule, if any. The messages follow a first term with 10 committed entries. */
function brokenRule(messages: readonly MessageFields[], memberCount = 3): string | undefined {
  const rules = new WireRules(memberCount);
  rules.observe(confirms('b>a', 1, 10));
  rules.startCheckingCommits();
  for (const one of [announces('a>b', 1, 10), ...messages]) rules.observe(one);
  return rules.violation?.finding.kind;
}

/** In term 2, `a` commits the entries 11 and 12 with `b`. */
const secondTerm = [asks('a>b', 2, 10, 1), confirms('b>a', 2, 12), announces('a>b', 2, 12)];

it.each<[string, readonly MessageFields[], string | undefined]>([
  ['votes for two candidates', [grants('c>a', 2), grants('c>b', 2)], 'two-votes'],
  ['votes twice for one candidate', [grants('c>a', 2), grants('c>a', 2)], undefined],
  ['votes in two terms', [grants('c>a', 2), grants('c>b', 3)], undefined],
  [
    'rejects the second candidate',
    [grants('c>a', 2), { ...grants('c>b', 2), isRejection: true }],
    undefined,
  ],
  ['forgets that it had campaigned', [asks('c>a', 2, 10, 1), grants('c>b', 2)], undefined],
  ['leads in the term of another', [announces('b>c', 1, 10)], 'two-leaders'],
  ['leads in a later term', [announces('b>c', 2, 10)], undefined],
  [
    'votes for a log without a committed entry',
    [...secondTerm, asks('c>b', 3, 11, 2), grants('b>c', 3)],
    'vote-for-short-log',
  ],
  [
    'votes for a longer log of an older term',
    [...secondTerm, asks('c>b', 3, 50, 1), grants('b>c', 3)],
    'vote-for-short-log',
  ],
  [
    'votes for a log that lacks only an uncommitted entry, which it may have lost since',
    [...secondTerm, confirms('b>a', 2, 13), asks('c>b', 3, 12, 2), grants('b>c', 3)],
    undefined,
  ],
  [
    'lacks the committed entry itself, and votes for a short log',
    [...secondTerm, asks('b>c', 3, 10, 1), grants('c>b', 3)],
    undefined,
  ],
  [
    'commits an entry of an earlier term by counting',
    [asks('a>b', 2, 11, 1), confirms('b>a', 2, 11), announces('a>b', 2, 11)],
    'old-term-commit',
  ],
  [
    'commits that entry together with its own',
    [asks('a>b', 2, 11, 1), confirms('b>a', 2, 12), announces('a>b', 2, 12)],
    undefined,
  ],
  [
    'announces only now what it had committed in its previous term',
    [confirms('b>a', 1, 11), asks('a>b', 2, 11, 1), announces('a>b', 2, 11)],
    undefined,
  ],
  ['commits without a confirmation', [announces('a>b', 1, 11)], 'commit-without-quorum'],
])('a member that %s', (_, messages, rule) => {
  expect(brokenRule(messages)).toBe(rule);
});

it('a quorum of five members needs two confirmations', () => {
  const commit = announces('a>b', 1, 11);
  expect(brokenRule([confirms('b>a', 1, 11), commit], 5)).toBe('commit-without-quorum');
  expect(brokenRule([confirms('b>a', 1, 11), confirms('c>a', 1, 11), commit], 5)).toBeUndefined();
});
