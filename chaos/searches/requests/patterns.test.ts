/** Tests that requests which trigger a known defect are removed from later sequences. */
import fc from 'fast-check';
import { rangeOfAllKeys } from '../../../models/oracle/requests';
import { op } from '../../../src/history';
import { isKnown, patternOf, withoutPatterns } from './patterns';
import { sequences, type SequenceStep } from '../../plans/draw/sequences';
import { arePlainTraits, traitsOf } from '../../plans/format/requestTraits';

const compact: SequenceStep = { f: 'compact', value: { revision: 3, physical: true } };
const restart: SequenceStep = { f: 'restart' };
const readLease: SequenceStep = { f: 'leaseTimeToLive', value: { lease: '1' } };

const put: SequenceStep = op.put('a', '1');
const putNothing: SequenceStep = op.put('a', '');
const remove: SequenceStep = op.delete('a');
const read: SequenceStep = rangeOfAllKeys;
const readPast: SequenceStep = op.range('\0', { end: '\0', revision: 2 });

it('avoiding a known defect removes only the triggering request from a sequence', () => {
  const patterns = [patternOf([compact, restart])];
  expect(withoutPatterns([restart, compact, readLease, restart], patterns)).toEqual([
    restart,
    readLease,
    restart,
  ]);
  expect(withoutPatterns([restart, readLease, compact], patterns)).toEqual([
    restart,
    readLease,
    compact,
  ]);
});

it.each<readonly [string, readonly SequenceStep[]]>([
  ['a put that a read misses', [put, read]],
  ['a put that is lost in a restart', [put, restart, read]],
  ['a key that survives its deletion', [put, remove, read]],
  ['a delete with a wrong response', [put, remove]],
])('basic puts, reads and deletes are kept even if they triggered a defect: %s', (_, failing) => {
  const steps = [put, read, remove, op.put('b', '1'), restart, read];
  expect(withoutPatterns(steps, [patternOf(failing)])).toEqual(steps);
});

it('a known defect in historical reads removes those reads from a sequence, not the puts', () => {
  const patterns = [patternOf([put, readPast])];
  expect(withoutPatterns([put, putNothing, readPast, read], patterns)).toEqual([
    put,
    putNothing,
    read,
  ]);
});

it('a known defect in an invalid compaction does not remove valid compactions', () => {
  const patterns = [patternOf([compact])];
  const validCompact: SequenceStep = { f: 'compact', value: { revision: 2, physical: true } };
  expect(withoutPatterns([put, compact, validCompact], patterns)).toEqual([put, validCompact]);
});

it('a request is removed only if it has the field value that is known to crash a member', () => {
  const alarm = (action: number): SequenceStep => {
    return { f: 'call', rpc: 'alarm', request: { action, memberID: 0n, alarm: 0 } };
  };
  const noPermission = (perm: object | undefined): SequenceStep => {
    return { f: 'call', rpc: 'roleGrantPermission', request: { name: 'a', perm } };
  };
  const patterns = [patternOf([alarm(3)]), patternOf([noPermission(undefined)])];
  const harmless = [alarm(1), alarm(2), noPermission({ permType: 0, key: Buffer.from('a') })];
  const steps = [alarm(99), ...harmless, noPermission(undefined), alarm(-1)];
  expect(withoutPatterns(steps, patterns)).toEqual(harmless);
});

it('removing the triggers of a known defect shortens a sequence, and is idempotent', () => {
  fc.assert(
    fc.property(sequences, fc.nat(), (steps, length) => {
      const prefix = steps.slice(0, length % (steps.length + 1));
      fc.pre(!traitsOf(prefix).every(arePlainTraits));
      const patterns = [patternOf(prefix)];
      const remaining = withoutPatterns(steps, patterns);
      expect(remaining.length).toBeLessThan(steps.length);
      expect(withoutPatterns(remaining, patterns)).toEqual(remaining);
    }),
    { numRuns: 200 },
  );
});

describe('deduplication of wrong responses', () => {
  const loss = patternOf([put, restart, read], 'kvs');

  it('attributes any wrong response after a restart to an already found data loss', () => {
    expect(isKnown([put, putNothing, restart, readPast], 'refused', [loss])).toBe(true);
    expect(
      isKnown([put, restart, { f: 'leaseTimeToLive', value: { lease: '1' } }], 'lease', [loss]),
    ).toBe(true);
  });

  it('reports a new defect if neither a restart nor a known wrong field explains it', () => {
    expect(isKnown([put, read], 'kvs', [loss])).toBe(false);
    const wrongRead = patternOf([put, read], 'kvs');
    expect(isKnown([put, op.put('b', '1'), read], 'kvs', [wrongRead])).toBe(true);
    expect(isKnown([put, read], 'more', [wrongRead])).toBe(false);
    expect(isKnown([put, remove], 'deleted', [wrongRead])).toBe(false);
  });
});

it('a request sequence is left unchanged when there is no known defect to avoid', () => {
  fc.assert(
    fc.property(sequences, (steps) => expect(withoutPatterns(steps, [])).toEqual(steps)),
    { numRuns: 20 },
  );
});
