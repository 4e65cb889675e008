/** Describes violations in Kubernetes terms, together with the underlying etcd requests. */

import type { Operation } from '../../../src/history';
import { blame, type Violation } from '../rule';
import { isObjectWrite, type ObjectChange } from './objects';
import type { ApiWrite } from './operations';
import type { FindingKind } from '../../check';

export function describeApiResponse({ f, key, member, process }: Operation): string {
  if (f === 'informerCache') return `the cache of informer ${process}`;
  if (f === 'watchObjects') return `the watch of informer ${process} at ${member}`;
  return `${f === 'getObject' ? `a get of ${key}` : 'a list'} at ${member}`;
}

/** Describes a change: `the update of ConfigMap a at resourceVersion 7 (acknowledged by a1)`. */
export function describeObjectChange({ key, rev, value, operation }: ObjectChange): string {
  if (!isObjectWrite(operation)) {
    const description = `${value === null ? 'deletion' : 'change'} of ConfigMap ${key}`;
    return (
      `the ${description} at resourceVersion ${rev} ` +
      `(shown by ${describeApiResponse(operation)})`
    );
  }
  const { from } = operation.input as ApiWrite;
  const write = from === undefined ? 'creation' : 'update';
  const description =
    value === null
      ? `deletion of ConfigMap ${key} with resourceVersion ${from}`
      : `${write} of ConfigMap ${key} at resourceVersion ${rev}`;
  return `the ${description} (acknowledged by ${operation.member})`;
}

/** Describes the transaction that an API server sends to the store for a write. */
function storeRequestOf({ key, rev, value, operation }: ObjectChange): readonly string[] {
  if (!isObjectWrite(operation)) return [];
  const { from = 0 } = operation.input as ApiWrite;
  const [write, suffix] = value === null ? ['delete', ''] : ['put', ` at revision ${rev}`];
  return [`store: txn if mod(${key}) = ${from} then ${write} ${key} -> succeeded${suffix}`];
}

/** Builds a violation. `request` describes the store request behind the wrong response. */
export function apiViolation(
  message: string,
  changes: readonly ObjectChange[],
  response?: Operation,
  request?: string,
): Violation {
  const operations = [...changes.map(({ operation }) => operation), response];
  const lines = [...changes.flatMap(storeRequestOf), ...(request ? [`store: ${request}`] : [])];
  const culprit = response ?? changes.at(-1)?.operation;
  return { ...blame(message, ...new Set(operations)), culprit, lines };
}

export const informersMissed: FindingKind = {
  kind: 'apiInformers',
  category: 'events',
  failureTitle: 'A Kubernetes informer missed a change, or received one twice',
  effect: 'Controllers keep acting on objects that have changed or were deleted.',
};
