/**
 * The full history of a store's changes, which gives its state at every revision.
 *
 * It comes from a watch on all keys from the first revision, or from the changes a run recorded.
 * Rules about watches and past reads rely on it, so `problem` reports if it is inconsistent itself.
 */

import {
  jsonOf,
  type EtcdKeyValue,
  type History,
  type WatchEvent,
  type WatchedChange,
  type WatchLog,
} from '../../src/history';
import { ExistingKeys } from './sortedKeys';
import { countWhile } from '../../src/base/helpers/countWhile';
import type { FindingKind } from '../check';
import { findingKinds } from '../findingKinds';

/** A change of one key, with the key's previous state. */
export interface ReplayedEvent {
  readonly type: 'put' | 'delete';
  readonly key: string;
  readonly value: string | undefined;
  readonly rev: number;
  readonly isCreate: boolean;
  /** The key before the change; undefined if it was missing. */
  readonly before: ReplayedValue | undefined;
}

export type ReplayedValue = Required<Omit<EtcdKeyValue, 'lease'>>;

interface KeyVersion {
  readonly rev: number;
  readonly kv: ReplayedValue | undefined;
}

/** Reconstructs an etcd store's state at any revision from its change events. */
export class Replay {
  readonly events: readonly ReplayedEvent[];
  /** The last revision of the history. */
  readonly revision: number;
  /** The first inconsistency in the history, if any. */
  readonly problem: string | undefined;
  /** Number of events up to and including the first inconsistent one. */
  readonly problemAt: number = 0;
  readonly problemKind: FindingKind | undefined;
  private readonly versions = new Map<string, KeyVersion[]>();
  private existing: ExistingKeys<ReplayedEvent> | undefined;
  private lastLookup = -1;

  constructor(changes: readonly WatchedChange[], initialRevision = 1) {
    const events: ReplayedEvent[] = [];
    let revision = initialRevision;
    for (const { rev, key, value } of changes) {
      const versions = this.versions.get(key) ?? [];
      const before = versions.at(-1)?.kv;
      const isDeletion = value === null || value === undefined;
      if (this.problem === undefined) {
        if (
          rev <= revision &&
          versions[countWhile(versions, (entry) => entry.rev < rev)]?.rev === rev
        ) {
          this.problem = `the full history has ${key} twice at revision ${rev}`;
          this.problemKind = findingKinds.duplicates;
        } else if (rev < revision) {
          this.problem = `the full history goes back from revision ${revision} to ${rev} at ${key}`;
          this.problemKind = findingKinds.disorder;
        } else if (isDeletion && before === undefined) {
          this.problem = `the full history deletes the missing ${key} at revision ${rev}`;
          this.problemKind = findingKinds.missed;
        }
      }
      if (this.problem !== undefined) this.problemAt ||= events.length + 1;
      const text = isDeletion ? undefined : storedValueOf(value);
      const isCreate = !isDeletion && before === undefined;
      events.push({ type: isDeletion ? 'delete' : 'put', key, value: text, rev, isCreate, before });
      const [create, version] = [before?.create ?? rev, (before?.version ?? 0) + 1];
      const kv = text === undefined ? undefined : { key, value: text, mod: rev, create, version };
      versions.push({ rev, kv });
      this.versions.set(key, versions);
      revision = Math.max(revision, rev);
    }
    this.events = events;
    this.revision = revision;
  }

  /** Returns the replay truncated at a revision. */
  upTo(revision: number): Replay {
    return new Replay(this.events.slice(0, this.firstFrom(revision + 1)).map(changeOf));
  }

  /** Returns the key at a revision; undefined if it was missing then. */
  at(key: string, revision: number): ReplayedValue | undefined {
    const versions = this.versions.get(key) ?? [];
    const before = countWhile(versions, (entry) => entry.rev <= revision);
    return versions[before - 1]?.kv;
  }

  /** Returns the events of a revision. */
  eventsAt(revision: number): readonly ReplayedEvent[] {
    return this.events.slice(this.firstFrom(revision), this.firstFrom(revision + 1));
  }

  /** Returns the events of a revision and of the revisions just before and after it. */
  near(revision: number): readonly ReplayedEvent[] {
    return this.events.slice(this.firstFrom(revision - 1), this.firstFrom(revision + 2));
  }

  /** Returns the event of a key at a revision, if any. */
  change(key: string, revision: number): ReplayedEvent | undefined {
    for (let i = this.firstFrom(revision); this.events[i]?.rev === revision; i++) {
      if (this.events[i]!.key === key) return this.events[i];
    }
    return undefined;
  }

  /** Returns the revision at which a value was first put under a key, if ever. */
  revisionOf(key: string, value: string): number | undefined {
    return this.versions.get(key)?.find(({ kv }) => kv?.value === value)?.rev;
  }

  /** Returns the key's state just before the event. Fastest when called in event order. */
  before({ key, rev }: Pick<WatchEvent, 'key' | 'rev'>): ReplayedValue | undefined {
    const next = this.events[this.lastLookup + 1];
    if (next === undefined || next.rev !== rev) this.lastLookup = this.firstFrom(rev);
    else this.lastLookup++;
    const event = this.events[this.lastLookup];
    return event?.rev === rev && event.key === key ? event.before : this.at(key, rev - 1);
  }

  /** The existing keys of a range at a revision, in order. */
  range(from: string, end: string | undefined, revision: number): readonly ReplayedValue[] {
    if (end === undefined || end === '') {
      const kv = this.at(from, revision);
      return kv === undefined ? [] : [kv];
    }
    this.existing ??= new ExistingKeys(
      this.events,
      (_, i) => i,
      ({ type }) => type === 'put',
    );
    const keys = this.existing.before(this.firstFrom(revision + 1), from, end);
    return keys.map((key) => this.at(key, revision)!);
  }

  /** Position of the first event at or after a revision. */
  firstFrom(revision: number): number {
    return countWhile(this.events, (event) => event.rev < revision);
  }
}

/** Converts a workload's value to the string that the store holds. */
export function storedValueOf(value: unknown): string {
  return typeof value === 'string' ? value : jsonOf(value);
}

function watchesAllKeys({ request }: WatchLog): boolean {
  const { key, end, revision = 0, filters = [] } = request;
  const isAll = (key === '' || key === '\0') && end === '\0';
  return isAll && revision > 0 && filters.length === 0;
}

/** Whether a watch asked for everything from the first revision on. */
export function isFullWatch(log: WatchLog): boolean {
  return watchesAllKeys(log) && log.request.revision! <= 2;
}

export function changesOfWatch({ responses }: WatchLog): readonly WatchedChange[] {
  return responses.flatMap(({ events }) => events.map(changeOf));
}

export function changeOf({ type, key, value, rev }: WatchEvent | ReplayedEvent): WatchedChange {
  return { rev, key, value: type === 'delete' ? null : (value ?? '') };
}

/** Joins the events of consecutive all-keys watches from the first revision, up to any gap. */
function shownByWatches(logs: readonly WatchLog[]): readonly WatchedChange[] | undefined {
  const full = logs.filter(isFullWatch).map(changesOfWatch);
  if (full.length === 0) return undefined;
  const watched = [...full.reduce((best, log) => (log.length > best.length ? log : best))];
  const later = logs
    .filter((log) => watchesAllKeys(log) && !isFullWatch(log))
    .sort((a, b) => a.request.revision! - b.request.revision!);
  for (const log of later) {
    const last = watched.at(-1)?.rev ?? 1;
    if (log.request.revision! > last + 1) break;
    for (const change of changesOfWatch(log)) if (change.rev > last) watched.push(change);
  }
  return watched;
}

/**
 * Builds a `Replay` from recorded changes, or else from watches on all keys. Returns undefined if
 * the history has neither.
 */
export function replayOf(
  watch: readonly WatchedChange[] | undefined,
  logs: readonly WatchLog[],
): Replay | undefined {
  const watched = watch ?? shownByWatches(logs);
  return watched === undefined ? undefined : new Replay(watched);
}

/**
 * Returns all changes in revision order, for a model: the recorded ones, or else those from watches
 * on all keys. A watch can be wrong, so it is used only if no revision from 2 on is missing, all
 * such watches agree, and their events are consistent.
 */
export function orderOfChanges(
  history: Pick<History, 'watch' | 'watches'>,
): readonly WatchedChange[] | undefined {
  if (history.watch !== undefined) return history.watch;
  const { watches = [] } = history;
  const watched = shownByWatches(watches);
  if (watched === undefined || watched.length === 0) return undefined;
  const steps = watched.map(({ rev }, i) => rev - (watched[i - 1]?.rev ?? 1));
  if (steps.some((step) => step !== 0 && step !== 1)) return undefined;
  const agree = watches
    .filter(isFullWatch)
    .map(changesOfWatch)
    .every((changes) => changes.every((change, i) => isSameChange(change, watched[i]!)));
  if (!agree || new Replay(watched).problem !== undefined) return undefined;
  // The last revision may have had more changes than were delivered before the watch ended.
  const last = watched.at(-1)!.rev;
  return watched.filter(({ rev }) => rev < last);
}

function isSameChange(a: WatchedChange, b: WatchedChange): boolean {
  return a.rev === b.rev && a.key === b.key && a.value === b.value;
}
