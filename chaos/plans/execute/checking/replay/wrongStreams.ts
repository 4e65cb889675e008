/** Gives the watches and leases of a recording to the rules that check them in any history. */
import { findingKinds } from '../../../../../models';
import { rankOf } from '../../../../../models/check';
import type { OracleEvent } from '../../../../../models/oracle/naiveModel';
import { checkLeases, NANOSECONDS_PER_MS } from '../../../../../models/rules/leases';
import { Replay } from '../../../../../models/etcd/replay';
import type { RuleResult } from '../../../../../models/rules/rule';
import { checkWatches } from '../../../../../models/rules/watch';
import type { Operation, WatchEvent, WatchLog } from '../../../../../src/history';
import { counterexampleOf } from '../../../../stage/checks/ruleCheckResult';
import { isEtcdRequest } from '../../../format/requestShapes';
import type { Symptom } from '../../../format/symptoms';
import { isAnswer } from '../reply';
import { mayOverlap } from '../overlaps';
import { changesOf } from './changeLog';
import { describeEvents, type Violation } from './evidence';
import type { Facts } from './facts';
import type { Recorded, RecordedWatch } from './recording';

/** These rules take each key to change at most once in a revision. */
const OF_REPEATS = /^watch-(?:unique|prev-kv)$/;

export function violationsOfRules(facts: Facts): readonly Violation[] {
  const ofLeases = facts.options.isKubernetes ? [] : leaseResults(facts).flatMap(violationOf);
  // If a store lets a transaction write a key twice, the sequential model reports that.
  const hasOverlaps = facts.recording.exchanges.some(({ request }) => mayOverlap(request));
  const results = watchResults(facts).filter(({ rule }) => !hasOverlaps || !OF_REPEATS.test(rule));
  const [ofWatches] = [...results.flatMap(violationOf), ...disagreements(facts)].sort(
    (a, b) => rankOf(a.failure.kind.category) - rankOf(b.failure.kind.category),
  );
  if (ofWatches === undefined) return ofLeases;
  // The states of the timeline come from the watches.
  const leavesWrongState = ofWatches.failure.kind !== findingKinds.previous;
  return [...ofLeases, { ...ofWatches, failure: { ...ofWatches.failure, leavesWrongState } }];
}

function violationOf({ check, rule, violation }: RuleResult): Violation | [] {
  if (violation === undefined) return [];
  const { kind: own = check, message: actual, expected = check.title, traits = [] } = violation;
  const kind = Object.values(findingKinds).find((one) => one.kind === own.kind) ?? own;
  const isOfWatch = rule.startsWith('watch-') && kind.kind in findingKinds;
  const symptom: Symptom = isOfWatch ? `watch:${kind.kind}` : `rule:${rule}`;
  const { lines } = counterexampleOf(violation, '');
  return { failure: { kind, symptom, actual, expected, traits }, lines };
}

/** Whether the rules for leases check a response, which the model of the keys cannot. */
export function isForLeaseRules({ request, reply, step }: Recorded): boolean {
  return step === undefined && request.f.startsWith('lease') && isAnswer(reply);
}

/** Whether a lease expires in time is a matter of progress, which a plan judges while it runs. */
function leaseResults({ recording }: Facts): readonly RuleResult[] {
  const ofTraffic = recording.exchanges.filter(({ step }) => step === undefined);
  return checkLeases(ofTraffic.flatMap(operationOf), { outliveMsMax: Infinity });
}

function operationOf(exchange: Recorded, id: number): Operation | [] {
  const { request, reply, member, startMs, endMs } = exchange;
  if (!isEtcdRequest(request) || reply.type === 'void') return [];
  const isRejected = reply.type === 'rejected' && reply.isCertain;
  const outcome = reply.type === 'served' ? 'ok' : isRejected ? 'fail' : 'info';
  const served = reply.type === 'served' ? reply : undefined;
  // A plan keeps of a renewal only whether its lease exists.
  const exists = (served?.value as { exists?: boolean } | undefined)?.exists;
  return {
    id,
    process: id,
    member,
    f: request.f,
    key: 'key' in request ? request.key : undefined,
    input: request.value,
    output: exists === undefined ? served?.value : { ttlSeconds: Number(exists) },
    outcome,
    call: startMs * NANOSECONDS_PER_MS,
    return: outcome === 'info' ? Infinity : endMs * NANOSECONDS_PER_MS,
    rev: served?.revision,
    error: 'error' in reply ? reply.error : undefined,
  };
}

function watchResults(facts: Facts): readonly RuleResult[] {
  const { recording, log, timeline, options } = facts;
  const logs = recording.watches.map((watch) => watchLogOf(watch, options.isKubernetes));
  const span = log.firstSpan;
  // The rules that need the history of the keys can have it only from their creation on.
  const before = span && timeline.at(span.first - 1);
  if (!span || !before!.isCertain || before!.keys.length > 0) return checkWatches(logs, undefined);
  const changes = [...log.changes.values()]
    .filter(({ revision }) => revision <= span.last)
    .sort((a, b) => a.revision - b.revision)
    .flatMap(({ events }) => events)
    .map(({ type, kv }) => ({ rev: kv.mod, key: kv.key, value: type === 'put' ? kv.value : null }));
  return checkWatches(logs, new Replay(changes), { knownUpTo: span.last });
}

function watchLogOf({ member, start, batches }: RecordedWatch, isKubernetes: boolean): WatchLog {
  const eventOf = ({ type, kv, prevKv }: OracleEvent): WatchEvent => ({
    type,
    key: kv.key,
    rev: kv.mod,
    ...(type === 'put' && { value: kv.value }),
    // Kubernetes does not read the previous value of a creation.
    ...(prevKv && !(isKubernetes && kv.create === kv.mod) && { prev: { value: prevKv.value } }),
  });
  const responses = batches.map(({ revision, events }) => {
    return { rev: isKubernetes ? 0 : revision, events: events.map(eventOf) };
  });
  const request = { key: '\0', end: '\0', revision: start, prevKv: true };
  return { name: `from revision ${start}`, member, request, responses };
}

/** The rules compare only some fields, and only up to the first hole of the log. */
function disagreements({ recording, log, options }: Facts): readonly Violation[] {
  const revisions = [...log.changes.keys()].sort((a, b) => a - b);
  for (const watch of recording.watches) {
    const own = new Map(changesOf(watch).map(({ revision, events }) => [revision, events]));
    const last = [...own.keys()].at(-1) ?? 0;
    for (const revision of revisions.filter((one) => watch.start <= one && one <= last)) {
      const { member, events } = log.changes.get(revision)!;
      const actual = describeEvents(own.get(revision) ?? [], options);
      const expected = describeEvents(events, options);
      if (actual === expected) continue;
      const lines = [
        `for revision ${revision}, a watch at ${member} delivers ${expected}`,
        `for revision ${revision}, a watch at ${watch.member} delivers ${actual}`,
      ];
      const kind = findingKinds.missed;
      return [{ failure: { kind, symptom: 'watch:missed', actual, expected }, lines }];
    }
  }
  return [];
}
