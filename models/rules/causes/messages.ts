/** Messages and counterexamples shared by the defect detectors. */

import { shortened } from '../../../src/base/helpers/words';
import type { Operation } from '../../../src/history';
import type { FindingKind } from '../../check';
import { blame, opName } from '../rule';
import type { Proof } from './defect';
import type { KnownChange, MissedChange } from './knownChanges';
import type { ReturnedKey, ReadView } from './observations';

const VALUE_LENGTH_MAX = 40;

export function quotedValue(value: string): string {
  return JSON.stringify(shortened(value, VALUE_LENGTH_MAX));
}

export function describeKey(key: string, returned: Omit<ReturnedKey, 'key'> | undefined): string {
  if (returned === undefined) return `no ${key}`;
  const value = returned.value === undefined ? '' : ` = ${quotedValue(returned.value)}`;
  return `${key}${value}${returned.mod === 0 ? '' : ` from revision ${returned.mod}`}`;
}

/** Describes a change: `the put of k by process 1 at m1 had written k at revision 7`. */
export function describeKnownChange({ key, rev, value, writer }: KnownChange): string {
  const verb = value === null ? 'deleted' : 'written';
  if (writer === undefined) return `${key} had been ${verb} at revision ${rev}`;
  return `${opName(writer.operation)} had ${verb} ${key} at revision ${rev}`;
}

/** Returns the distinct operations that prove that a change took place. */
export function operationsProving({ writer, knownBy }: KnownChange): readonly Operation[] {
  return [...new Set([writer?.operation, knownBy])].filter((operation) => operation !== undefined);
}

/** Builds the violation for a read that misses a known change. */
export function proofOfMiss(kind: FindingKind, { operation }: ReadView, miss: MissedChange): Proof {
  const { change, shown } = miss;
  const { key, value, rev: mod, knownBy, writer } = change;
  const actual = describeKey(key, shown);
  const isAcknowledged = writer?.outcome === 'done' && writer.operation.return < operation.call;
  const seenBy = knownBy === undefined ? 'a watch' : opName(knownBy);
  const seenClause = isAcknowledged ? '' : `, which ${seenBy} had seen`;
  const message = `${opName(operation)} returned ${actual} after ${describeKnownChange(change)}`;
  const violation = blame(message + seenClause, ...operationsProving(change), operation);
  const expected = describeKey(key, value === null ? undefined : { value, mod });
  return { ...violation, kind, actual, expected };
}
