/**
 * FROZEN. Classifies a failure that was stored without a finding, by matching the sentences that
 * those versions wrote. Results of this version never come here; do not add patterns.
 */
import { capitalized } from '../../../src/base/helpers/words';
import { placeOf, plainTitle, checkNameOf, checkIdOf } from '../../result/checkNames';
import type { Contradiction, PropertyResult } from '../../result/runReport';
import { defects, type Defect } from './defects';
import { harmOfRule } from './ruleHarms';

export interface Classified extends Defect {
  /** Failures of one target with the same key have one cause. */
  readonly key: string;
  /** The observation, in one sentence. */
  readonly seen: string;
  readonly lostChanges?: number;
}

export const crashed = /\b(?:exited unexpectedly|has ended by itself|ends) \(/;
const counted = /^(.*?(\d+) acknowledged changes? w(?:as|ere) gone[^:]*): (.*)$/s;
const isolated = /^(.*?); all else is in order(?:: (.*))?$/s;

function named(key: keyof typeof defects, seen: string): Classified {
  return { ...defects[key], key, seen };
}

function reasonOf(property: PropertyResult): string {
  const { counterexample, reason = counterexample?.title ?? '' } = property;
  const prefix = `${placeOf(property)}: `;
  return reason.startsWith(prefix) ? reason.slice(prefix.length) : reason;
}

/** The requests of a counterexample that ends with what was given and what was due. */
interface Story {
  readonly steps: readonly string[];
  readonly given: string;
  readonly due: string;
}

function storyOf({ counterexample }: PropertyResult): Story | undefined {
  const lines = counterexample?.lines ?? [];
  const at = lines.findLastIndex((line) => line.startsWith('given: '));
  const due = /^due: +(.*)/s.exec(lines[at + 1] ?? '')?.[1];
  if (at < 0 || due === undefined) return undefined;
  return { steps: lines.slice(0, at), given: lines[at]!.slice('given: '.length), due };
}

function seenIn(property: PropertyResult): string {
  const story = storyOf(property);
  if (story === undefined) {
    return property.counterexample?.contradictions?.[0]?.message ?? reasonOf(property);
  }
  const { steps, given, due } = story;
  return `${[...steps.slice(-1), given].join(': ')}; expected: ${due}`;
}

/** By the operation that has no place in any order. */
function ofContradiction({ operations, message }: Contradiction): Classified {
  if (/presupposes revision \d+ \(.* = .*no operation/.test(message)) {
    return named('phantom', message);
  }
  const culprit = operations.find(({ role }) => role === 'culprit');
  if (culprit === undefined) return named('impossible', message);
  if (/^txn\b/.test(culprit.text)) return named('torn', message);
  const write = /^(?:write|put|cas|append|delete|txn)\b/;
  if (write.test(culprit.text)) return named('unordered', message);
  const isAfterWrite = operations.some(
    ({ role, text, end }) =>
      role === 'core' && write.test(text) && end !== null && end < culprit.call,
  );
  const isRead = /^(?:read|get|range)\b/.test(culprit.text);
  return named(isRead && isAfterWrite ? 'stale' : 'impossible', message);
}

/** Each finding of the search for wrong answers is a cause, unless two say the same. */
function ofRequests(property: PropertyResult, seen: string): Classified {
  const { steps = [], given = '', due = '' } = storyOf(property) ?? {};
  const last = (steps.at(-1) ?? '').replace(/^\S+: | -> .*$/g, '');
  const own = { key: seen, seen };
  const rule = checkIdOf(property);
  if (rule === 'requests-alive') {
    const effect = 'Any client that may send this request can take a member down.';
    return { ...own, harm: 'outage', title: `A request crashes a member: ${last}`, effect };
  }
  if (rule === 'requests-agreement') {
    const { harm, effect } = defects.diverged;
    return { ...own, harm, effect, title: `A request leaves members with different data: ${last}` };
  }
  const isOfKeys = /^(?:get|range)\b/.test(last) && !/^(?:revision|refused)/.test(given);
  const isRestarted = steps.some((step) => /started again|restart/.test(step));
  const pairs: readonly string[] = due.match(/"[^"]*" = "[^"]*"/g) ?? [];
  const lacksValues = isOfKeys && pairs.some((pair) => !given.includes(pair));
  if (isRestarted && lacksValues) {
    return { ...named('lost', seen), title: 'After a restart, acknowledged writes were gone' };
  }
  if (rule === 'requests-calls' || (isRestarted && isOfKeys)) {
    return { ...own, harm: 'data', title: 'A restart does not bring back the data as it was' };
  }
  if (!isRestarted && /^revision \d+$/.test(given)) return named('counting', seen);
  // Options follow a comma; without any, nothing but the write itself can have gone wrong.
  const isPlain = steps.every((step) => /^\S+: (?:put|get|delete) [^,]*(?: -> .*)?$/.test(step));
  if (lacksValues && isPlain) return named('missing', seen);
  const harm = /^watch\b/.test(last) ? 'events' : lacksValues ? 'reads' : 'api';
  return { ...own, harm, title: `Not answered as by etcd: ${last}` };
}

/** The judge has found that the history is right without one kind of answer. */
function ofIsolated(what: string, seen: string, byRule: Classified): Classified {
  const own = { key: what, title: capitalized(what), seen };
  if (/\breads\b/.test(what)) return { ...own, harm: 'reads', effect: defects.snapshots.effect };
  if (/events|watch|progress|previous/.test(what)) return { ...own, harm: 'events' };
  if (what.includes('leases')) return { ...own, harm: 'locks' };
  return { ...own, harm: /^(?:versions|counts|creation)/.test(what) ? 'api' : byRule.harm };
}

/** Stored results without the field `shows` say it in words, which can no longer change. */
function shownInWords(rule: string, seen: string): PropertyResult['shows'] {
  if (seen.includes('had already made revision')) return 'doubled';
  if (rule !== 'bulk-writes') return undefined;
  if (seen.endsWith('too many')) return 'doubled';
  return seen.endsWith('too few') ? 'missing' : 'unordered';
}

function ofRule(property: PropertyResult, seen: string): Classified {
  const rule = checkIdOf(property);
  const found = Object.entries<Defect>(defects).find(([, { rules }]) => rules?.includes(rule));
  if (found !== undefined) return { ...found[1], key: found[0], seen };
  // `compare` has a property of this name too, which is about two stores.
  if (/^easegress.*\/memory$/.test(checkNameOf(property))) return named('memory', seen);
  const key = `property ${rule}`;
  const title = plainTitle(property);
  if (!crashed.test(seen))
    return { key, harm: harmOfRule(rule), title: `Check failed: "${title}"`, seen };
  return { key, harm: 'outage', title: `A member crashes in the test ${rule}`, seen };
}

function byItself(property: PropertyResult): Classified {
  const rule = checkIdOf(property);
  const reason = reasonOf(property);
  const seen = seenIn(property);
  if (/^requests\b/.test(rule)) return ofRequests(property, seen);
  const [, loss, count, proof] = counted.exec(reason) ?? [];
  if (loss !== undefined) {
    return { ...named('lost', proof!), title: capitalized(loss), lostChanges: Number(count) };
  }
  const shows = property.shows ?? shownInWords(rule, seen);
  if (shows !== undefined) return named(shows, seen);
  const byRule = ofRule(property, seen);
  const [, what, detail = seen] = isolated.exec(reason) ?? [];
  if (rule === 'kubernetes-compaction' && detail.includes('let through')) {
    return named('compactors', detail);
  }
  if (what !== undefined) return ofIsolated(what, detail, byRule);
  const [contradiction] = property.counterexample?.contradictions ?? [];
  if (rule === 'linearizable' && contradiction !== undefined) return ofContradiction(contradiction);
  if (rule === 'watch-complete' && reason.includes('shows with the value')) {
    return { ...byRule, title: 'Events of watches have another value than was written' };
  }
  const isSilent = rule === 'available' && property.evidence.counts?.['answered'] === 0;
  return isSilent
    ? { ...byRule, title: 'The store stops answering and does not come back' }
    : byRule;
}

/** @param failed all failures of the run: some say more together than each does by itself. */
export function classify(property: PropertyResult, failed: readonly PropertyResult[]): Classified {
  const own = byItself(property);
  if (own.key === 'wrongRevisions' || own.key === 'revisionsBack') {
    // A stale read has an old revision too, and that is often what shows first.
    const symptoms = failed.filter(({ symptomOf }) => symptomOf === property.id);
    const isStale =
      !/\bfault\b/.test(own.seen) && symptoms.some((one) => byItself(one).key === 'stale');
    return isStale ? named('stale', own.seen) : own;
  }
  if (checkIdOf(property) !== 'watch-complete' || !own.seen.includes('does not show')) return own;
  const isUnread = failed
    .filter((one) => one.target === property.target && placeOf(one) === placeOf(property))
    .some((one) => ['stale', 'missing'].includes(byItself(one).key));
  return isUnread ? named('ineffective', own.seen) : own;
}
