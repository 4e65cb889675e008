/** Runs the state machine's self-check, which compares its data with its hashes and counters. */
import type { StateMachine } from '../../src/reference/kv';
import { assertTrue } from '../checks/assertions';

export function assertAuditPasses(machine: StateMachine): void {
  const audit = machine.audit();
  let outcome = audit.step();
  while (outcome === undefined) outcome = audit.step();
  assertTrue(outcome.damage === undefined, `the state is corrupt: ${outcome.damage}`);
}
