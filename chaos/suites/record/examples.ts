/** Shows a change as a diff: a request and its conditions, the old response and the new one. */
import { counted, listed, shortened } from '../../../src/base/helpers/words';
import { isRequest, requestOf, type Plan } from '../../plans/format/plan';
import { callIn } from './calls/call';
import { isOfOutcome, type Difference } from './differences';
import { keyOf, type Fact } from './facts';
import { DETAIL } from '../sampleCalls/observe';
import { fieldAt, requestText, valueText } from './schemaText';
import { activityOf, distinct, settingsOf, type Group } from './titles';
import { describePlanned } from '../../plans/format/describe';
import type { Seen } from '../sampleCalls/seen';

const VALUE_LENGTH_MAX = 200;
const FIELDS_MAX = 6;
const STEPS_MAX = 8;
const NAMES_MAX = 8;

function placeOf(fact: Fact): string {
  const { kind, subject, form, conditions = [] } = fact;
  if (kind === 'allocation') return `each ${form}`;
  const what =
    kind === 'files' ? [`during ${activityOf(fact)}`] : [subject, form && `with ${form}`];
  return [...what, ...conditions].filter(Boolean).join(' ');
}

/** Returns the status of a response, and the first of the fields that hold its data. */
function responseText({ outcome = 'not sent', code, error, ...fields }: Seen): string {
  const contents = Object.entries(fields)
    .filter(([field]) => !DETAIL.test(field) && !/header\.|^after\./.test(field))
    .map((pair) => pair.join(': '));
  const details = code ? [code, error].filter(Boolean).join(': ') : (error ?? contents.join('; '));
  return details ? `${outcome} (${shortened(details, code ? VALUE_LENGTH_MAX : 50)})` : outcome;
}

/** Returns the old and the new text of a field. An effect keeps only the parts that differ. */
function sidesOf(difference: Difference): readonly string[] {
  const { fact, before, field } = difference;
  const sides = [before, fact.seen];
  if (isOfOutcome(difference) || fact.kind === 'crash') return sides.map(responseText);
  if (field === 'result')
    return sides.map(({ result, how }) => [result, how].filter(Boolean).join(': '));
  const parts = sides.map((seen) => seen[field]?.split('; ') ?? []);
  const absence =
    fact.kind === 'counter' ? '0' : field.startsWith('after.') ? 'as before' : 'absent';
  return parts.map((own, i) => {
    const text = own.filter((part) => !parts[1 - i]!.includes(part)).join('; ') || own.join('; ');
    const value = valueText(fieldAt(fact.subject, field), text || absence);
    return shortened(value, VALUE_LENGTH_MAX);
  });
}

/** A status, and the result of a row, need no name. */
function labelOf(difference: Difference, ending: string): string {
  const { field } = difference;
  return isOfOutcome(difference) || field === '' || field === 'result' ? '' : field + ending;
}

export function describeDifference(difference: Difference): string {
  const sides = sidesOf(difference).join(', and is now ');
  return `${placeOf(difference.fact)}: ${labelOf(difference, ' ')}was ${sides}`;
}

function stepsText({ steps }: Plan): string {
  const texts = steps.map((step) => (isRequest(step) ? describePlanned(requestOf(step)) : step.f));
  const skipped = texts.length > STEPS_MAX ? [counted(texts.length - STEPS_MAX, 'step')] : [];
  return [...skipped, ...texts.slice(-STEPS_MAX).map((text) => shortened(text, 60))].join('; ');
}

function requestLines(fact: Fact): readonly string[] {
  const { conditions = [], step } = fact;
  const call = callIn(fact);
  if (call === undefined)
    return [
      placeOf(fact),
      ...(step?.plan.steps.length ? [`the plan: ${stepsText(step.plan)}`] : []),
    ];
  const { rpc, request } = call;
  return [[rpc.name, requestText(rpc.input, request), ...conditions].join(' ')];
}

/** Says where else a change shows: in other settings of its request, and in other cases. */
function reachOf(confirmed: Group, all: readonly Difference[]): readonly string[] {
  const [{ fact: first }] = confirmed;
  const settings = first.step ? [] : settingsOf(confirmed).slice(1);
  const count = distinct(all, ({ fact }) => keyOf(fact)).length;
  const subjects = distinct(all, ({ fact }) => fact.subject);
  return [
    ...(settings.length > 0 ? [`also ${listed(settings)}`] : []),
    ...(count > 1 + settings.length
      ? [`${count} differences in all, of ${listed(subjects, NAMES_MAX)}`]
      : []),
  ];
}

/** `all` has the differences that were not confirmed, or have another direction, too. */
export function exampleOf(confirmed: Group, all: readonly Difference[]): readonly string[] {
  const [first] = confirmed;
  const { fact, before, field, incident } = first;
  const { kind } = fact;
  // Only the entry of a crash itself knows whether its request may be shown.
  const isFatal = kind !== 'crash' && fact.seen['outcome'] === 'crash';
  if (first.direction === 'old' || isFatal) return [];
  const { title, observed = title } = incident?.finding ?? {};
  if (kind === 'crash' && !incident?.request) return observed === title ? [] : [observed!];
  const isList = (kind === 'flag' || kind === 'metric') && !isOfOutcome(first);
  if (isList && !(field in before && field in fact.seen && confirmed.length === 1)) return [];
  const shown = all.filter((one) => one.fact === fact).slice(0, FIELDS_MAX);
  // The fields of what is absent need no lines.
  const isImplied = (one: Difference, seen: Seen): boolean =>
    !(one.field in seen) && shown.some((other) => one.field.startsWith(`${other.field}.`));
  const diff = [before, fact.seen].flatMap((seen, i) =>
    shown.flatMap((one) =>
      isImplied(one, seen) ? [] : `${'-+'[i]} ${labelOf(one, ': ')}${sidesOf(one)[i]}`,
    ),
  );
  if (isList || kind === 'row') return diff;
  if (incident?.request)
    return [...requestLines(incident.request), ...diff, incident.finding.observed];
  return [...requestLines(fact), ...diff, ...reachOf(confirmed, all)];
}
