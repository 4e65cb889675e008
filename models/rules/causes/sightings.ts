/**
 * Indexes where each written value was observed, and at which revision. Workloads write unique
 * values, so a value identifies its write even if that write's header is wrong.
 */

import { addTo } from '../../../src/base/helpers/lists';
import type { Operation } from '../../../src/history';
import type { RuleInput } from '../subject';
import { attemptsOf, viewsOf, type WriteAttempt, type ReadView } from './observations';

export interface Sighting {
  readonly key: string;
  /** Null for a deletion. */
  readonly value: string | null;
  readonly rev: number;
  /** Where the value was seen: `log` is the full watch history, `previous` an event's prevKv. */
  readonly source: 'read' | 'event' | 'previous' | 'log';
  /** The store had the value at some moment between `from` and `to`. */
  readonly from: number;
  readonly to: number;
  readonly operation?: Operation;
  /** The name of the watch that delivered the value, if one did. */
  readonly watch?: string;
  /** For the previous value of an event: the value that replaced it. */
  readonly successor?: string;
}

export class SightingIndex {
  readonly attempts: readonly WriteAttempt[];
  readonly views: readonly ReadView[];
  /** The views of linearizable reads. */
  readonly currentViews: readonly ReadView[];
  readonly all: Sighting[] = [];
  private readonly writers = new Map<string, WriteAttempt[]>();
  private readonly byText = new Map<string, Sighting[]>();
  /** For each value that an append produced, the appended text. */
  private readonly appended = new Map<string, string>();

  constructor(subject: RuleInput) {
    this.attempts = subject.operations.flatMap(attemptsOf);
    this.views = subject.operations.flatMap(viewsOf);
    this.currentViews = this.views.filter(({ state }) => state === 'current');
    for (const attempt of this.attempts) {
      if (attempt.text !== null)
        addTo(this.writers, identityOf(attempt.key, attempt.text), attempt);
    }
    this.recordLog(subject);
    this.recordEvents(subject);
    for (const { kvs, operation } of this.views) {
      const seen = { source: 'read', from: operation.call, to: operation.return } as const;
      for (const { key, value, mod: rev } of kvs) {
        if (value !== undefined) this.record({ key, value, rev, operation, ...seen });
      }
    }
  }

  /** Returns the operations that tried to write this value. */
  writersOf(key: string, value: string): readonly WriteAttempt[] {
    return this.writers.get(this.nameOf(key, value)) ?? [];
  }

  /** Returns where a put's value was observed; undefined if another operation wrote it too. */
  sightingsOf({ key, text, operation }: WriteAttempt): readonly Sighting[] | undefined {
    if (text === null) return undefined;
    const name = identityOf(key, text);
    const isOnly = this.writers.get(name)!.every((attempt) => attempt.operation === operation);
    return isOnly ? (this.byText.get(name) ?? []) : undefined;
  }

  private nameOf(key: string, value: string): string {
    const name = identityOf(key, value);
    return this.appended.get(name) ?? name;
  }

  private record(sighting: Sighting): void {
    const { key, value } = sighting;
    this.all.push(sighting);
    if (value !== null) addTo(this.byText, this.nameOf(key, value), sighting);
  }

  /** Indexes the full watch history. If uncompacted, it proves its values survived to the end. */
  private recordLog({ replay, facts }: RuleInput): void {
    const from = facts.hasWholePast === true ? Infinity : -Infinity;
    for (const { key, value = null, rev, before } of replay?.events ?? []) {
      if (value !== null && before !== undefined && value.startsWith(before.value)) {
        const piece = identityOf(key, value.slice(before.value.length));
        const isAppend = this.writers.get(piece)?.some(({ operation }) => operation.f === 'append');
        if (isAppend) this.appended.set(identityOf(key, value), piece);
      }
      this.record({ key, value, rev, source: 'log', from, to: Infinity });
    }
  }

  private recordEvents({ watches = [] }: RuleInput): void {
    for (const { name: watch, call: from = -Infinity, responses } of watches) {
      for (const { events, time: to = Infinity } of responses) {
        for (const { type, key, value = '', rev, prev } of events) {
          const seen = { key, from, to, watch };
          this.record({ ...seen, value: type === 'put' ? value : null, rev, source: 'event' });
          const replaced = { ...seen, source: 'previous', successor: value } as const;
          if (prev?.mod) this.record({ ...replaced, value: prev.value, rev: prev.mod });
        }
      }
    }
  }
}

function identityOf(key: string, text: string): string {
  return `${key.length} ${key}${text}`;
}
