/** Checks that informer watches deliver each change once, in order, and do not expire early. */

import { firstResult } from '../../../src/base/helpers/lists';
import type { Operation } from '../../../src/history';
import { checkEach, defineRule, ruleResult, type RuleResult, type Violation } from '../rule';
import type { KnownObjects } from './objects';
import { beforeTrouble, type ApiWatch } from './operations';
import {
  apiViolation,
  informersMissed,
  describeApiResponse,
  describeObjectChange,
} from './messages';

const eventsRule = defineRule({
  id: 'apiserver-events',
  title: 'A watch on an API server delivers each change once and in order',
  ...informersMissed,
});
const relists = defineRule({
  id: 'apiserver-relists',
  title: 'No informer has to relist while the store has no fault and keeps its leader',
  kind: 'apiRelists',
  category: 'resources',
  failureTitle: 'An informer had to relist although there was no fault',
  effect: 'Every controller and kubelet reads all of its objects again at the same moment.',
  needsLuck: true,
});

export function checkApiWatches(known: KnownObjects): readonly RuleResult[] {
  const watches = known.succeeded.filter(({ f }) => f === 'watchObjects');
  const count = watches.reduce((sum, { output }) => sum + (output as ApiWatch).events.length, 0);
  const violation = firstResult(watches, (watch) => findDisorder(watch) ?? findGap(watch, known));
  const earlyWatches = beforeTrouble(known.succeeded).filter(({ f }) => f === 'watchObjects');
  const emptyReason = 'no watch ended before the first fault or election';
  return [
    ruleResult(eventsRule, count, violation, 'no watch delivered an event'),
    checkEach(relists, earlyWatches, emptyReason, findExpiry),
  ];
}

function startVersionOf({ input }: Operation): number {
  return (input as { from: number }).from;
}

function findDisorder(watch: Operation): Violation | undefined {
  let reached = startVersionOf(watch);
  for (const { type, name, version } of (watch.output as ApiWatch).events) {
    if (type !== 'BOOKMARK' && version <= reached) {
      const event = `${type} of ConfigMap ${name} at resourceVersion ${version}`;
      const message = `${describeApiResponse(watch)} delivers ${event} after reaching ${reached}`;
      const storeRequest = `watch of all ConfigMaps -> revision ${version} after ${reached}`;
      return apiViolation(message, [], watch, storeRequest);
    }
    reached = Math.max(reached, version);
  }
  return undefined;
}

function findGap(watch: Operation, known: KnownObjects): Violation | undefined {
  const { events: delivered } = watch.output as ApiWatch;
  const from = startVersionOf(watch);
  const reached = delivered.at(-1)?.version ?? from;
  const changes = delivered.filter(({ type }) => type !== 'BOOKMARK');
  const seen = new Set(changes.map(({ name, version }) => `${version} ${name}`));
  const missed = known.changes
    .between(from, reached)
    .find(({ key, rev }) => !seen.has(`${rev} ${key}`));
  if (missed === undefined) return undefined;
  const span = `goes from resourceVersion ${from} to ${reached}`;
  const message = `${describeApiResponse(watch)} ${span} without ${describeObjectChange(missed)}`;
  const storeRequest = `watch of all ConfigMaps -> at revision ${reached} without that change`;
  return apiViolation(message, [missed], watch, storeRequest);
}

function findExpiry(watch: Operation): Violation | undefined {
  const { expired: error } = watch.output as ApiWatch;
  if (error === undefined) return undefined;
  const message = `${describeApiResponse(watch)} ends with 410 Gone before any fault: ${error}`;
  const storeRequest = `watch of all ConfigMaps -> ended or failed; see ${watch.member}.log`;
  return apiViolation(message, [], watch, storeRequest);
}
