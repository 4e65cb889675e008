/**
 * The object changes known from acknowledged writes, watch events and lists. A deletion without a
 * response may have happened, so its object is allowed to be missing.
 */

import type { Operation } from '../../../src/history';
import { countWhile } from '../../../src/base/helpers/countWhile';
import { ChangeIndex, type IndexedChange } from '../changeIndex';
import type { ApiView, ApiWatch, ApiWrite } from './operations';

export interface ObjectChange extends IndexedChange {
  /** The resourceVersion. A deletion has none, so it gets the deleted version plus 0.5. */
  readonly rev: number;
  /** Null if the object was deleted. */
  readonly value: string | null;
  /** The write that made the change or, if that is unknown, the watch or list that showed it. */
  readonly operation: Operation;
}

const DELETION_OFFSET = 0.5;

export function isObjectWrite({ f }: Operation): boolean {
  return /^(?:create|update|delete)Object$/.test(f);
}

function changeOfWrite(operation: Operation): ObjectChange {
  const { from = 0, value = null } = operation.input as ApiWrite;
  const { version = from + DELETION_OFFSET } = (operation.output ?? {}) as { version?: number };
  return { key: operation.key!, rev: version, knownAt: operation.return, value, operation };
}

function changesShownBy(operation: Operation): readonly ObjectChange[] {
  const { objects = [], events = [] } = operation.output as Partial<ApiView & ApiWatch>;
  const changed = events
    .filter(({ type }) => type !== 'BOOKMARK')
    .map((entry) => (entry.type === 'DELETED' ? { ...entry, value: null } : entry));
  return [...objects, ...changed].map(({ name, version, value }) => {
    return { key: name, rev: version, knownAt: operation.return, value, operation };
  });
}

export class KnownObjects {
  readonly succeeded: readonly Operation[];
  /** Acknowledged writes, in the order of their responses. */
  readonly acknowledged: readonly ObjectChange[];
  /** All changes with a known version. */
  readonly changes: ChangeIndex<ObjectChange>;
  /** Only the acknowledged writes, including deletions. */
  readonly writes: ChangeIndex<ObjectChange>;
  /** The deletions that were not rejected. */
  private readonly deletions: ChangeIndex<ObjectChange>;

  constructor(operations: readonly Operation[]) {
    this.succeeded = operations.filter(({ outcome }) => outcome === 'ok');
    const writes = this.succeeded.filter(isObjectWrite).sort((a, b) => a.return - b.return);
    this.acknowledged = writes.map(changeOfWrite);
    const unique = new Map<string, ObjectChange>();
    const puts = this.acknowledged.filter(({ value }) => value !== null);
    for (const change of [...puts, ...this.succeeded.flatMap(changesShownBy)]) {
      const identity = `${change.rev} ${change.key}`;
      if (!unique.has(identity)) unique.set(identity, change);
    }
    this.changes = new ChangeIndex(unique.values());
    this.writes = new ChangeIndex(this.acknowledged);
    const sent = operations.filter(({ f, outcome }) => f === 'deleteObject' && outcome !== 'fail');
    this.deletions = new ChangeIndex(sent.map(changeOfWrite));
  }

  /** Whether a delete sent before `time` may have removed this version before version `before`. */
  mayBeDeleted({ key, rev }: ObjectChange, time: number, before = Infinity): boolean {
    const sent = this.deletions.ofKey(key);
    for (let i = countWhile(sent, (entry) => entry.rev < rev); i < sent.length; i++) {
      if (sent[i]!.rev >= before) return false;
      if (sent[i]!.operation.call < time) return true;
    }
    return false;
  }
}
