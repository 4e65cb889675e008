/**
 * The catalogue of rules that check etcd histories, and when each rule applies. `facts` holds the
 * settings of a run that its operations do not show; the recording tool provides them.
 */

import { isFields, robustnessMetaOf, type History } from '../../src/history';
import { checkApiServer } from './apiserver';
import { checkDurability } from './durability';
import { checkFencing } from './fencing';
import { checkKubernetes } from './kubernetes';
import { checkAttached, checkLeases, type LeaseRuleOptions } from './leases';
import { checkLeasesExist } from './leasesExist';
import { checkMembership } from './membership';
import type { Replay } from '../etcd/replay';
import { checkResponseShapes } from './responseShape';
import { checkClusterRevisions, checkHeaders, checkRevisions } from './revisions';
import { blame, defineRule, ruleResult, type RuleResult } from './rule';
import { checkSerializable } from './serializable';
import type { RuleInput } from './subject';
import { checkWatches } from './watch';
import type { WatchRuleOptions } from './watchHistory';
import { describeHistory } from './watchLines';
import {
  checkWatchComplete,
  checkWatchEarly,
  checkWatchLive,
  checkCompactedWatch,
} from './watchGuarantees';
import { findingKinds } from '../findingKinds';

export interface CatalogueEntry {
  /** Whether to run the rule on a history that does not list its rules. Default: never. */
  readonly applies?: (subject: RuleInput) => boolean;
  /** Whether to omit the result if the rule was not requested and found nothing to check. */
  readonly isQuiet?: boolean;
  /** Whether writes from before a data loss must stay in the history, as indeterminate ones. */
  readonly needsEarlierWrites?: boolean;
  readonly check: (subject: RuleInput) => readonly RuleResult[];
}

const replayRule = defineRule({
  id: 'full-history',
  title: 'The full history of the store is internally consistent',
  ...findingKinds.missed,
});

/** Returns the replay of the store's full watch history, unless that is inconsistent. */
function validReplay({ replay }: RuleInput): Replay | undefined {
  return replay?.problem === undefined ? replay : undefined;
}

function hasOperation({ operations }: History, pattern: RegExp): boolean {
  return operations.some(({ f }) => pattern.test(f));
}

function hasFences({ operations }: History): boolean {
  return operations.some(({ f, input, output }) => {
    const holder = f === 'acquire' ? output : f === 'guarded' && input;
    return isFields(holder) && 'fence' in holder;
  });
}

function watchOptions(subject: RuleInput): WatchRuleOptions {
  const { facts, options } = subject;
  const robustness = robustnessMetaOf(subject.meta);
  // If other clients keep writing or the watch ended early, later changes are unknown.
  const mayBeIncomplete = subject.isInUse || subject.watch === undefined;
  const lastRevision = mayBeIncomplete ? validReplay(subject)?.revision : undefined;
  const knownUpTo = facts.readUpTo ?? lastRevision;
  return {
    ...(knownUpTo === undefined ? {} : { knownUpTo }),
    operations: subject.operations,
    expectPreviousValues: facts.hasWholePast ?? false,
    expectUniqueRevisions: robustness?.uniqueRevisions ?? false,
    ...(robustness?.compactedMax === undefined ? {} : { compactedMax: robustness.compactedMax }),
    ...options.watch,
  };
}

/** Checks leases. With faults, only final reads test expiry, since elections renew leases. */
function leaseResults(subject: RuleInput): readonly RuleResult[] {
  const { operations, facts } = subject;
  const { leaseOutliveMsMax: outliveMsMax, firstFinalProcess, faults = 0 } = facts;
  const options: LeaseRuleOptions = {
    isInUse: subject.isInUse,
    ...(outliveMsMax === undefined ? {} : { outliveMsMax }),
    ...subject.options.lease,
  };
  const results = checkLeases(operations, options);
  if (faults === 0 || firstFinalProcess === undefined) return results;
  const relevant = operations.filter(
    ({ f, process }) => !/^(?:range|leaseTimeToLive)$/.test(f) || process >= firstFinalProcess,
  );
  // Without the reads, only renewals show that a lease has existed.
  const hasGrants = operations.some(({ f, outcome }) => f === 'leaseGrant' && outcome === 'ok');
  const expiry = checkLeases(relevant, options).at(-1)!;
  return [...results.slice(0, -1), hasGrants ? { ...expiry, needs: 'leaseKeepAlive' } : expiry];
}

function durabilityResult({ operations, facts }: RuleInput): RuleResult {
  const { firstFinalProcess = Infinity, keys = [] } = facts;
  const finalReads = operations.filter(({ process }) => process >= firstFinalProcess);
  return checkDurability({ operations, finalReads, keys });
}

function liveResult(subject: RuleInput): RuleResult {
  const { watches = [], facts } = subject;
  const names = new Set(facts.openWatches);
  const openWatches = watches.filter(({ name }) => names.has(name));
  return checkWatchLive(openWatches, validReplay(subject), facts.readUpTo ?? 0, subject);
}

const logsRule = defineRule({
  id: 'member-logs',
  title: 'The Raft logs of the members agree and contain every acknowledged write',
  category: 'data',
  failureTitle: 'The Raft logs of the members conflict, or lack an acknowledged write',
});

/** All rules by name, in the order in which they are reported by default. */
export const catalogue = {
  'response-shape': {
    applies: ({ shapes }) => shapes.malformed.length > 0,
    check: ({ shapes }) => [checkResponseShapes(shapes)],
  },
  'full-history': {
    applies: ({ replay }) => replay?.problem !== undefined,
    check: ({ replay }) => {
      const { problem: message, problemKind: kind, events = [], problemAt } = replay ?? {};
      const lines = [describeHistory(events.slice(0, problemAt))];
      const violation = message === undefined ? undefined : { ...blame(message), lines, kind };
      return [ruleResult(replayRule, events.length, violation, 'no watch saw the full history')];
    },
  },
  'member-logs': {
    applies: ({ meta }) => robustnessMetaOf(meta)?.logProblem !== undefined,
    check: ({ meta }) => {
      const message = robustnessMetaOf(meta)?.logProblem;
      return [ruleResult(logsRule, 1, message === undefined ? undefined : blame(message))];
    },
  },
  watches: {
    applies: ({ watches = [] }) => watches.length > 0,
    check: (subject) =>
      checkWatches(subject.watches ?? [], validReplay(subject), watchOptions(subject)),
  },
  'watch-complete': {
    applies: ({ watches = [] }) => watches.length > 0,
    isQuiet: true,
    check: (subject) => [checkWatchComplete(subject.operations, validReplay(subject))],
  },
  'watch-early': {
    applies: ({ meta, watches = [] }) => watches.length > 0 && robustnessMetaOf(meta) !== undefined,
    isQuiet: true,
    check: ({ operations, watches = [] }) => [checkWatchEarly(operations, watches)],
  },
  'watch-refused': {
    applies: ({ watches = [] }) => watches.length > 0,
    isQuiet: true,
    check: (subject) => [
      checkCompactedWatch(subject.watches ?? [], subject.operations, subject.faults, subject),
    ],
  },
  'watch-live': { check: (subject) => [liveResult(subject)] },
  // Past and serializable reads exist only in histories with etcd's own operations.
  serializable: {
    applies: (subject) => hasOperation(subject, /^(?:range|txn)$/) && subject.replay !== undefined,
    isQuiet: true,
    check: ({ operations, replay }) => [checkSerializable(operations, replay)],
  },
  durable: { check: (subject) => [durabilityResult(subject)] },
  headers: { check: (subject) => [checkHeaders(subject.operations, subject)] },
  revisions: {
    applies: ({ operations }) =>
      operations.some(({ rev }) => rev !== undefined) &&
      operations.some(({ member }) => member !== undefined),
    check: (subject) => [checkRevisions(subject.operations, subject.faults, subject)],
  },
  'revisions-cluster': {
    applies: ({ operations }) => operations.some(({ rev }) => rev !== undefined),
    check: ({ operations, faults }) => [checkClusterRevisions(operations, faults)],
  },
  leases: { applies: (subject) => hasOperation(subject, /^leaseGrant$/), check: leaseResults },
  'lease-attached': {
    applies: (subject) => hasOperation(subject, /^leaseGrant$/),
    isQuiet: true,
    check: ({ operations }) => [checkAttached(operations)],
  },
  'lease-exists': {
    applies: (subject) =>
      hasOperation(subject, /^leaseGrant$/) || robustnessMetaOf(subject.meta) !== undefined,
    isQuiet: true,
    check: ({ operations, meta }) => [
      checkLeasesExist(operations, robustnessMetaOf(meta) !== undefined),
    ],
  },
  membership: {
    applies: (subject) => hasOperation(subject, /^memberList$/),
    check: ({ operations }) => checkMembership(operations),
  },
  kubernetes: { needsEarlierWrites: true, check: checkKubernetes },
  apiserver: { check: checkApiServer },
  locks: {
    applies: hasFences,
    check: ({ operations, options }) => checkFencing(operations, options.lock),
  },
} as const satisfies Readonly<Record<string, CatalogueEntry>>;

/** The name of a rule, as listed in the meta line of a history. */
export type RuleName = keyof typeof catalogue;

export const ruleNames = Object.keys(catalogue) as readonly RuleName[];
