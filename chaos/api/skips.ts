/**
 * Decides what becomes of a test that cannot run on its cluster. It is skipped only if another
 * machine could run it, or if it asks for the skip. Anything else is a mistake in the test, which
 * would otherwise be skipped on every machine and never be noticed.
 */
import { Unsupported } from '../stage';
import {
  isNotCapable,
  MachineLimit,
  TestMistake,
  unsupportedReason,
  type Capability,
  type Cluster,
} from '../cluster/targets/target';

/** Thrown by `cluster.require()`, with which a test asks to be skipped. */
export class RequestedSkip extends Error {}

const USE_CONTAINERS = 'Run the members in containers, with the option `image`.';
const OTHER_FAULT = 'Change the options of withCluster, or use another fault.';

const adviceByCapability: Partial<Record<Capability, string>> = {
  leader:
    'Tell withCluster how to find the leader, with the option `leader`. If the store has none, ' +
    "aim at 'random' or { member: 'm1' }.",
  loss: USE_CONTAINERS,
  duplicate: USE_CONTAINERS,
  reorder: USE_CONTAINERS,
};

/** Whether this error skips the test instead of failing it. */
export function isSkip(error: Error, target: Cluster | undefined): boolean {
  if (error instanceof RequestedSkip || error instanceof MachineLimit) return true;
  if (!(error instanceof Unsupported)) return false;
  const { cause, lacks } = error;
  if (cause instanceof MachineLimit) return true;
  return lacks.length > 0 && lacks.every((need) => target?.machineLacks?.has(need));
}

/** Turns an error about an unsupported step into one that says what to change. */
export function explainMistake(error: Error, target: Cluster | undefined): Error {
  const isUnsupported = error instanceof Unsupported || isNotCapable(error);
  if (!isUnsupported || isSkip(error, target)) return error;
  const lacks = error instanceof Unsupported ? error.lacks : [];
  const needs = lacks.filter((need) => !target?.machineLacks?.has(need));
  const reason = (target && unsupportedReason(needs, target)) ?? error.message;
  const mistake = new TestMistake(
    [`the test cannot run on this cluster: ${reason}`, ...adviceFor(needs, target)].join('\n'),
  );
  const frames = /\n\s+at .*/s.exec(error.stack ?? '')?.[0] ?? '';
  mistake.stack = `${mistake.name}: ${mistake.message}${frames}`;
  return mistake;
}

function adviceFor(needs: readonly Capability[], target: Cluster | undefined): readonly string[] {
  const [need] = needs;
  if (need === undefined) return ['Change the set-up of the store, or remove the step.'];
  const isAlone = target?.description.memberCount === 1 && need !== 'leader';
  const names = needs.map((name) => `'${name}'`).join(', ');
  return [
    (isAlone ? undefined : adviceByCapability[need]) ?? OTHER_FAULT,
    `To skip the test on such a cluster, call cluster.require(${names}) at its start.`,
  ];
}
