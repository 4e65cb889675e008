/**
 * Tests a state with more keys than fit in a member's caches. Ranges, transaction comparisons and
 * the state's self-check (the audit) must agree on each key, however old or large its value is.
 */
import fc from 'fast-check';
import { StateMachine } from '../../src/reference/kv';
import { assertTrue, assertSame } from '../checks/assertions';
import { listOf } from '../arbitraries/lists';
import { propertyCheck, type ValueOf } from '../checks/check';
import { everything } from './commands';
import { assertAuditPasses } from './stateAudit';

const claim = {
  check: 'largeStates',
  sentence: 'Every key is read correctly, however many other keys the store has.',
};
/** More keys than one cache generation holds, and enough that the audit needs several batches. */
const FILLER_KEYS = 17_000;
const putDefaults = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };

/** Puts whose values are below and above the size limit for storing them inline with the key. */
const puts = fc.record({ key: fc.nat(199), bytes: fc.constantFrom(0, 10, 1_000, 3_000) });
/** Puts before and after the filler keys are written. */
const inputs = fc.record({ before: listOf(puts, 200), after: listOf(puts, 200) });

export const checkLargeStates = propertyCheck(claim, fc.noBias(inputs), run, 1);

function run({ before, after }: ValueOf<typeof inputs>): void {
  const machine = new StateMachine();
  const put = (key: string, bytes: number): void => {
    const request = { ...putDefaults, key, value: new Uint8Array(bytes) };
    machine.apply({ kind: 'put', request }, machine.appliedIndex + 1);
  };
  for (const { key, bytes } of before) put(`a${key}`, bytes);
  for (let i = 0; i < FILLER_KEYS; i++) put(`k${i}`, 1);
  for (const { key, bytes } of after) put(`a${key}`, bytes);
  const writtenKeys = [...before, ...after].map(({ key }) => `a${key}`);
  for (const key of new Set(writtenKeys)) {
    const version = writtenKeys.filter((other) => other === key).length;
    const { kvs } = machine.range({ ...everything, key, rangeEnd: '' });
    assertSame(`the version of ${key}`, kvs[0]?.version, version);
    const compare = { target: 'version', result: 'equal', key, rangeEnd: '' } as const;
    const request = { compare: [{ ...compare, operand: version }], success: [], failure: [] };
    assertTrue(
      machine.readTxn(request).succeeded,
      `a transaction sees the wrong version of ${key}`,
    );
  }
  assertAuditPasses(machine);
}
