/**
 * History operations of Kubernetes API server clients. `key` is the object name, `member` the API
 * server, and `version` a resourceVersion, which is a revision of the store.
 *
 * | `f` | input | output |
 * |---|---|---|
 * | `createObject`, `updateObject`, `deleteObject` | `ApiWrite` | `{ version }` unless deleted |
 * | `getObject`, `listObjects`, `informerCache` | `{ mayBeOld? }` | `ApiView` |
 * | `watchObjects` | `{ from }` | `ApiWatch` |
 * | `calmEnds` | | `{ elections }` of the store until then; no fault came before |
 */
import type { Operation } from '../../../src/history';

export interface ApiObject {
  readonly name: string;
  readonly version: number;
  /** The object's data, which is unique for each write. */
  readonly value: string;
}

export interface ApiWrite {
  /** The expected version of the object; absent for a creation. */
  readonly from?: number;
  /** The new value; absent for a deletion. */
  readonly value?: string;
}

export interface ApiView {
  /** The resourceVersion of a list; absent for a single object. */
  readonly version?: number;
  readonly objects: readonly ApiObject[];
}

export interface ApiEvent extends ApiObject {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
}

export interface ApiWatch {
  readonly events: readonly ApiEvent[];
  /** The API server's error message if the watch ended with 410 Gone. */
  readonly expired?: string;
}

/** Returns the operations that ended before any fault or election, which may fail requests. */
export function beforeTrouble(operations: readonly Operation[]): readonly Operation[] {
  const end = operations.find(({ f, outcome }) => f === 'calmEnds' && outcome === 'ok');
  if ((end?.output as { elections: number } | undefined)?.elections !== 0) return [];
  const early = operations.filter(({ call }) => call < end!.call);
  // An indeterminate write has no time of return, but it ended before its client's next request.
  const latest = new Map(early.map((one) => [one.process, one]));
  return early.filter((one) => one.return < end!.call || latest.get(one.process) !== one);
}
