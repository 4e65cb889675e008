/** Gives a change the names by which known.yaml accepts it. Users have stored these names. */
import { crc32 } from 'node:zlib';

import { callers, ways } from './calls/settings';
import { isOfOutcome, type Difference } from './differences';
import { keyOf } from './facts';
import { abridged, DETAIL } from '../sampleCalls/observe';
import { nameOfCounter } from './parts/counters';
import type { Group } from './titles';
import type { Seen } from '../sampleCalls/seen';

/** A change of several things gets their checksum, since older entries list no facts. */
export function signatureOf(differences: Group): string {
  const [first] = differences;
  const { kind } = first.fact;
  const isList = kind === 'metric' || kind === 'flag';
  const things = [
    ...new Set(differences.map(({ fact, field }) => (isList ? field : fact.subject))),
  ].sort();
  const isCounted =
    things.length > 1 &&
    kind !== 'crash' &&
    (kind !== 'call' || (first.direction === 'worse' && isOfOutcome(first)));
  return nameOf(first) + (isCounted ? `+${checksumOf(things.join())}` : '');
}

/** Older entries lack the facts that were added later, so those count only if they are alone. */
export function checksumsOfFacts(differences: readonly Difference[]): readonly string[] {
  const later: readonly string[] = [callers.laggard, ways.peer];
  const older = differences.filter(
    ({ fact, field }) =>
      !DETAIL.test(field) && !fact.conditions?.some((one) => later.includes(one)),
  );
  return [...new Set((older.length > 0 ? older : differences).map(checksumOfFact))];
}

/** An entry may list hundreds of these, so they are short. */
function checksumOfFact({ fact, field }: Difference): string {
  return crc32([keyOf(fact), field, abridged(fact.seen[field] ?? '')].join())
    .toString(36)
    .slice(-5);
}

export function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}

function nameOf(difference: Difference): string {
  const { fact, before, field, cause, direction, incident } = difference;
  const { kind, subject, form = '', seen: now } = fact;
  if (kind === 'crash') return incident?.finding.signature ?? cause;
  if (kind === 'row') return direction === 'neutral' ? `rows:${field}` : subject;
  if (kind === 'counter') return `counter:${nameOfCounter(field)}`;
  if (kind === 'allocation') return `allocation:${field}`;
  if (kind !== 'call' || !/^\w+$/.test(subject))
    return [
      kind,
      ...(kind === 'metric' || kind === 'flag' ? [] : [subject]),
      ...(kind === 'certificate' ? [form] : [form, field].filter(Boolean)),
    ]
      .map((text) => text.match(/\w+/g)!.join('-'))
      .join(':');
  // The names below are older than records, and known.yaml files have them.
  if (field === 'error') return `error:${wordsOf(before)}:${wordsOf(now)}`;
  if (field.startsWith('after.')) return `${subject}.${field}`;
  if (!isOfOutcome(difference))
    return [subject, ...field.split('.')]
      .slice(-2)
      .join('.')
      .replace(/^response(?=[A-Z])/, '');
  if ([before, now].some(({ code }) => code === 'unimplemented')) return `${subject}:unimplemented`;
  const names = [before, now].map((seen) =>
    seen['code'] ? `${seen['code']}-${wordsOf(seen)}` : seen['outcome']!.replace(' ', '-'),
  );
  return [names.includes('served') ? subject : 'error', ...names].join(':');
}

/** Returns the first words of an error, without the values that it quotes. */
function wordsOf({ error = '' }: Seen): string {
  const words = error.replaceAll(/"[^"]*"|\b(?:N|REDACTED)\b/g, '').match(/\b[a-z]+\b/gi) ?? [];
  return words.slice(0, 8).join('-');
}
