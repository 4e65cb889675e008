/** Words a change as one line of release notes. The line never shows a request that crashes. */
import type { ApiResult } from '../../../reports';
import { groupBy } from '../../../src/base/helpers/lists';
import { capitalized, counted, listed, plural, shortened } from '../../../src/base/helpers/words';
import type { ActivityName } from '../../plans/format/ledgerSteps';
import { activities } from '../../plans/ledger/activities';
import { callers } from './calls/settings';
import { isOfOutcome, type Difference } from './differences';
import type { Seen } from './facts';
import { UPGRADE } from './parts/upgrade';

/** The differences of one change, the simplest first. */
type Group = readonly [Difference, ...Difference[]];

const NAMES_MAX = 6;
const VALUE_LENGTH_MAX = 80;

const rowResults: Partial<Record<ApiResult, string>> = {
  works: 'now works',
  differs: 'now differs from etcd',
  unsupported: 'is now unsupported',
  wrong: 'is now wrong',
  noResponse: 'now gets no response',
};

function distinct(
  group: readonly Difference[],
  textOf: (one: Difference) => string,
): readonly string[] {
  return [...new Set(group.map(textOf))];
}

function valueText(value: string | undefined): string {
  return value === undefined
    ? 'unset'
    : `"${shortened(value, VALUE_LENGTH_MAX).replaceAll(/^'|'$/g, '')}"`;
}

function outcomeText({ outcome, code, error }: Seen): string {
  if (outcome === 'no response') return 'left without a response';
  const details = [code, error && shortened(error, VALUE_LENGTH_MAX)].filter(Boolean).join(': ');
  return details === '' ? String(outcome) : `${outcome} (${details})`;
}

function valuesText({ fact, before, field }: Difference): string {
  return `${valueText(fact.seen[field])} instead of ${valueText(before[field])}`;
}

export function describeDifference(difference: Difference): string {
  const { fact, before, field } = difference;
  const { subject, form, conditions = [], seen } = fact;
  const place = [subject, form && `with ${form}`, ...conditions].filter(Boolean).join(' ');
  if (field === 'result')
    return `was ${before['result']}, and is now ${seen['result']}: ${seen['how'] ?? ''}`;
  if (isOfOutcome(difference))
    return `${place}: was ${outcomeText(before)}, and is now ${outcomeText(seen)}`;
  return `${place}: ${field} was ${before[field] ?? 'unset'}, and is now ${seen[field] ?? 'unset'}`;
}

/** Returns the simplest settings in which the first form of a change differs. */
function settingsOf(group: Group): readonly (readonly string[])[] {
  const [{ fact: first }] = group;
  const alike = group.filter(
    ({ fact }) =>
      fact.subject === first.subject &&
      fact.form === first.form &&
      fact.conditions?.length === first.conditions?.length &&
      !fact.step,
  );
  return [group[0], ...alike].map(({ fact }) => fact.conditions ?? []);
}

/** Names each condition that all settings share only once. */
function whereOf(group: Group): string {
  const settings = settingsOf(group);
  const shared = settings[0]!.filter((one) => settings.every((setting) => setting.includes(one)));
  const others = new Set(
    settings.map((setting) => setting.filter((one) => !shared.includes(one)).join(' ')),
  );
  return ['', ...shared, listed([...others], 4)].join(' ').trimEnd();
}

/** Names what a call needs, if exactly the callers who lack that are affected. */
function requirementOf(group: Group): string | undefined {
  const settings = settingsOf(group).map(String);
  const users = [callers.guest, callers.reader, callers.writer, callers.editor];
  if (users.every((one) => settings.includes(one)) && !settings.includes(callers.root))
    return 'the root role';
  const strangers: readonly string[] = [callers.nobody, callers.forger];
  return settings.includes(callers.nobody) && settings.every((one) => strangers.includes(one))
    ? 'a login'
    : undefined;
}

/** Completes a sentence whose subject is the first call of a group, or `count` calls like it. */
export function predicateOf(group: Group, count = 1): string {
  const [first] = group;
  const { fact, before, field } = first;
  const verb = (one: string, several = one.slice(0, -1)): string => plural(count, one, several);
  const [was, is] = [before['outcome'], fact.seen['outcome']];
  if (is === 'crash') return `can now stop a member in a further way`;
  const otherCount =
    distinct(
      group.filter((one) => one.fact.subject === fact.subject),
      (one) => one.fact.form ?? '',
    ).length - 1;
  const others = otherCount > 0 ? ` (and in ${counted(otherCount, 'other form')})` : '';
  const form = fact.form && !fact.step ? `with ${fact.form}${others} ` : '';
  const where = whereOf(group);
  const [, domain] = field.split('after.');
  if (domain) return `${form}now ${verb('has', 'have')} another effect on the ${domain}${where}`;
  if (!isOfOutcome(first))
    return `${form}now ${verb('returns')} ${field} ${valuesText(first)}${where}`;
  const isOfAccess = [was, is].includes('served') && [was, is].includes('denied');
  const requirement = isOfAccess && requirementOf(group);
  if (requirement)
    return `${form}${is === 'denied' ? 'now' : 'no longer'} ${verb('needs')} ${requirement}`;
  if (isOfAccess)
    return `${form}${verb('is', 'are')} ${is === 'denied' ? 'now' : 'no longer'} denied${where}`;
  const past = was === 'served' ? '' : `, and ${verb('was', 'were')} ${outcomeText(before)}`;
  return `${form}${verb('is', 'are')} now ${outcomeText(fact.seen)}${where}${past}`;
}

function callTitle(group: Group): string {
  const bySubject = [...groupBy(group, ({ fact }) => fact.subject)] as unknown as [string, Group][];
  const [, first] = bySubject[0]!;
  const alike = bySubject
    .filter(([, own]) => predicateOf(own) === predicateOf(first))
    .map(([name]) => name);
  const others = bySubject.map(([name]) => name).filter((name) => !alike.includes(name));
  const ending = others.length === 0 ? '' : `; this also shows in ${listed(others, NAMES_MAX)}`;
  return `${listed(alike, NAMES_MAX)} ${predicateOf(first, alike.length)}${ending}`;
}

function rowTitle(group: Group): string {
  const [{ fact, field, direction }] = group;
  const names = distinct(group, (one) => `"${one.fact.row!.title}"`);
  const rows = `${plural(names.length, 'row')} ${listed(names, 2)}`;
  if (direction === 'neutral') return `${field} responds differently in the ${rows}`;
  if (direction === 'old') return `The ${rows} fails`;
  if (field === 'how') return `The ${rows} is wrong in a new way`;
  return `The ${rows} ${rowResults[fact.seen['result'] as ApiResult]}`;
}

/** Words a change of metrics or of flags. */
function listTitle(group: Group): string {
  const [first] = group;
  const { fact, field, before } = first;
  const names = distinct(group, (one) => one.field);
  const things = `${plural(names.length, fact.kind)} ${listed(names, NAMES_MAX)}`;
  const verb = plural(names.length, 'is', 'are');
  const where =
    names.length === 1 || group.every((one) => one.fact.conditions?.length) ? whereOf(group) : '';
  if (!(field in before)) return `The ${things} ${verb} new${where}`;
  if (!(field in fact.seen)) return `The ${things} ${verb} gone${where}`;
  const change = fact.kind === 'flag' ? 'now defaults to' : 'is now';
  return `The ${things} ${change} ${valuesText(first)}${where}`;
}

function filesTitle(group: Group): string {
  const [{ fact, field, before }] = group;
  const during = listed(
    distinct(group, (one) => activities[one.fact.subject as ActivityName].description),
    3,
  );
  const action = field.replace('rename ', 'renames a file to ').replace('sync ', 'syncs ');
  const [was, is] = [before[field], fact.seen[field]];
  const order = was && is ? ` ${is}, instead of ${was}` : '';
  return `During ${during}, a member ${is ? 'now' : 'no longer'} ${action}${order}`;
}

function upgradeTitle(group: Group): string {
  const [first] = group;
  const { subject, seen } = first.fact;
  const roll =
    subject === UPGRADE ? 'rolling upgrade from the baseline' : 'rollback to the baseline';
  if (seen['error']) return `A ${roll} fails: ${seen['error']}`;
  if (isOfOutcome(first)) return `A ${roll} works, although a restart of the baseline fails`;
  return `The ${listed(distinct(group, ({ field }) => field))} differ after a ${roll}`;
}

export function titleOf(group: Group): string {
  const [first] = group;
  const { kind, form, seen } = first.fact;
  switch (kind) {
    case 'crash':
      return first.incident?.finding.title ?? `The failure ${first.cause}`;
    case 'call':
      return callTitle(group);
    case 'row':
      return rowTitle(group);
    case 'metric':
    case 'flag':
      return isOfOutcome(first) ? callTitle(group) : listTitle(group);
    case 'files':
      return filesTitle(group);
    case 'upgrade':
      return upgradeTitle(group);
    case 'certificate': {
      const listeners = listed(distinct(group, ({ fact }) => fact.subject));
      const verb = seen['outcome'] === 'served' ? 'accepted' : 'rejected';
      const where = capitalized(whereOf(group).trim());
      return `${where}, a client with ${form} is now ${verb} by ${listeners}`;
    }
  }
}
