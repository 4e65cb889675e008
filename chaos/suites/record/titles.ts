/** Gives a change a short title. Its example has the values. */
import type { ApiResult } from '../../../reports';
import { capitalized, listed, plural } from '../../../src/base/helpers/words';
import type { ActivityName } from '../../plans/format/ledgerSteps';
import { activities } from '../../plans/ledger/activities';
import type { Seen } from '../sampleCalls/seen';
import { callers } from './calls/settings';
import { isOfOutcome, wayOf, type Difference } from './differences';
import type { Fact } from './facts';
import { nameOfCounter } from './parts/counters';
import { FILES_LEFT } from './parts/fileCalls';
import { DEPRECATED, UNLISTED } from './parts/flags';
import { UPGRADE } from './parts/upgrade';

/** The differences of one change, the simplest first. */
export type Group = readonly [Difference, ...Difference[]];

const NAMES_MAX = 6;

const rowResults: Partial<Record<ApiResult, string>> = {
  works: 'now works',
  differs: 'now differs from etcd',
  unsupported: 'is now unsupported',
  wrong: 'is now wrong',
  noResponse: 'now gets no response',
};

export function activityOf({ subject }: Fact): string {
  return activities[subject as ActivityName].description;
}

export function distinct(
  group: readonly Difference[],
  textOf: (one: Difference) => string,
): readonly string[] {
  return [...new Set(group.map(textOf))];
}

function formOf({ form, step }: Fact): string {
  return form && !step ? ` with ${form}` : '';
}

function whereOf({ conditions = [], step }: Fact): string {
  return step ? ' in a plan' : ['', ...conditions].join(' ');
}

/** Returns the simplest settings in which the first request of a change differs. */
export function settingsOf(group: Group): readonly string[] {
  const [{ fact: first }] = group;
  const alike = group.filter(
    ({ fact: { subject, form, conditions } }) =>
      subject === first.subject &&
      form === first.form &&
      conditions?.length === first.conditions?.length,
  );
  return distinct(alike, ({ fact }) => fact.conditions?.join(' ') ?? '');
}

/** Names what a call needs, if exactly the callers who lack that are affected. */
function requirementOf(group: Group): string | undefined {
  const settings = settingsOf(group);
  const users = [callers.guest, callers.reader, callers.writer, callers.editor];
  if (users.every((one) => settings.includes(one)) && !settings.includes(callers.root))
    return 'the root role';
  const strangers: readonly string[] = [callers.nobody, callers.forger, callers.laggard];
  return settings.includes(callers.nobody) && settings.every((one) => strangers.includes(one))
    ? 'a login'
    : undefined;
}

/** These fields list names in the JSON of the gateway. Each says where those names occur. */
const nameLists: Readonly<Record<string, string>> = {
  'http.errorNames': 'in errors',
  'http.namesBeyondSchema': "beyond the API's schema",
};

/** Words a change of such a list by the names that it has lost, or else gained. */
function namesPredicateOf({ fact, before, field }: Difference, verb: string): string {
  const namesIn = (seen: Seen): readonly string[] => seen[field]?.split(', ') ?? [];
  const [was, is] = [namesIn(before), namesIn(fact.seen)];
  const lost = was.filter((name) => !is.includes(name));
  const names = lost.length > 0 ? lost : is.filter((name) => !was.includes(name));
  const quoted = names.map((name) => `"${name}"`);
  const fields = `the JSON ${plural(names.length, 'field')} ${listed(quoted, NAMES_MAX)}`;
  return `${lost.length > 0 ? 'no longer' : 'now'} ${verb} ${fields} ${nameLists[field]}`;
}

/** Completes a sentence whose subject is the first call of a group, or `count` calls like it. */
function predicateOf(group: Group, count = 1): string {
  const [first] = group;
  const { fact, before, field } = first;
  const verb = (one: string, several = one.slice(0, -1)): string => plural(count, one, several);
  const sentence = (text: string): string => `${formOf(fact)} ${text}${whereOf(fact)}`;
  const [was, is] = [before['outcome'], fact.seen['outcome']];
  const [, domain] = field.split('after.');
  if (domain) return sentence(`${verb('has', 'have')} another effect on the ${domain}`);
  if (field in nameLists) return sentence(namesPredicateOf(first, verb('returns')));
  if (!isOfOutcome(first)) {
    const [from, to] = [before[field], fact.seen[field]];
    if (from === undefined || to === undefined)
      return sentence(`${to === undefined ? 'no longer' : 'now'} ${verb('returns')} ${field}`);
    const [more, less] = / items?$/.test(from) ? ['more', 'fewer'] : ['a higher', 'a lower'];
    const way = wayOf(from, to);
    const word = way === 'changed' ? 'another' : way === 'higher' ? more : less;
    return sentence(`${verb('returns')} ${word} ${field}`);
  }
  if (was === is) return sentence(`${verb('fails')} with another error`);
  if (is === 'crash') return ' can now stop a member in a further way';
  if (is === 'no response') return sentence(`now ${verb('gets')} no response`);
  const requirement = [was, is].sort().join() === 'denied,served' && requirementOf(group);
  return requirement
    ? `${formOf(fact)} ${is === 'denied' ? 'now' : 'no longer'} ${verb('needs')} ${requirement}`
    : sentence(`${verb('is', 'are')} now ${is}`);
}

/** Two calls have changed alike if this text is equal for them. */
export function mannerOf(group: Group): string {
  const settings = settingsOf(group).filter((one) => one !== callers.laggard);
  return [predicateOf(group), requirementOf(group) ?? settings].join();
}

/** The title names the calls that have changed just as the first has. */
function callTitle(group: Group): string {
  const bySubject = [...Map.groupBy(group, ({ fact }) => fact.subject)] as unknown as [
    string,
    Group,
  ][];
  const [, first] = bySubject[0]!;
  const alike = bySubject.filter(([, own]) => predicateOf(own) === predicateOf(first));
  const names = alike.map(([name]) => name);
  return listed(names, NAMES_MAX) + predicateOf(first, names.length);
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

/** Words a change of metrics or of flags. Only a list of additions is shortened. */
function listTitle(group: Group): string {
  const [{ fact, field, before }] = group;
  const names = distinct(group, (one) => one.field);
  const things = plural(names.length, fact.kind);
  const [was, is] = [before[field], fact.seen[field]];
  const where = group.every((one) => one.fact.conditions?.length) ? whereOf(fact) : '';
  if (fact.form === DEPRECATED) return `Newly deprecated ${things}: ${names.join(', ')}`;
  if (is === undefined) return `Removed ${things}${where}: ${names.join(', ')}`;
  if (is === UNLISTED)
    return `The help no longer lists ${listed(names)}, which the build still accepts`;
  const isAdded = was === undefined || was === UNLISTED;
  const added = listed(names, NAMES_MAX);
  if (fact.kind === 'flag')
    return isAdded ? `The help now lists ${added}` : `The help gives ${field} another default`;
  return isAdded
    ? `New ${things}${where}: ${added}`
    : `${field} has another type or labels${where}`;
}

function filesTitle(group: Group): string {
  const [{ fact, field, before }] = group;
  const during = listed(
    distinct(group, (one) => activityOf(one.fact)),
    3,
  );
  const action =
    fact.form === FILES_LEFT
      ? `keeps ${field}${whereOf(fact)}`
      : field.replace('rename ', 'renames a file to ').replace('sync ', 'syncs ');
  const [was, is] = [before[field], fact.seen[field]];
  const order = was && is ? ' at another point' : '';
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

export function titleOf(group: Group, isPrivate: boolean): string {
  const [first] = group;
  const { fact, before, field, incident, cause } = first;
  const { kind, subject, form, seen } = fact;
  switch (kind) {
    case 'crash': {
      const request = !isPrivate && incident?.request;
      const after = request ? ` after ${request.subject}${formOf(request)}${whereOf(request)}` : '';
      return (incident?.finding.title ?? `The failure ${cause}`) + after;
    }
    case 'call':
      return callTitle(group);
    case 'row':
      return rowTitle(group);
    case 'metric':
    case 'flag':
      return isOfOutcome(first) ? callTitle(group) : listTitle(group);
    case 'counter':
      return `${capitalized(subject)}${formOf(fact)} moves ${nameOfCounter(field)} differently`;
    case 'allocation': {
      const factor = wayOf(before[field], seen[field]) === 'higher' ? 'least twice' : 'most half';
      return `A member allocates at ${factor} as many ${field} for each ${form}`;
    }
    case 'files':
      return filesTitle(group);
    case 'upgrade':
      return upgradeTitle(group);
    case 'certificate': {
      const listeners = listed(distinct(group, (one) => one.fact.subject));
      const verb = seen['outcome'] === 'served' ? 'accepted' : 'rejected';
      return `A client with ${form} is now ${verb} by ${listeners}${whereOf(fact)}`;
    }
  }
}
