/**
 * Joins the findings that probably have one cause: a wrong row of the conformance table, or a loss
 * of writes at every kill. Many tests then fail in their own ways, without showing a second defect.
 * The link is only probable, so the entry for known.yaml names each of the joined findings.
 */
import { groupBy } from '../../src/base/helpers/lists';
import { placeOf } from '../result/checkNames';
import { joinedEntry } from './known/knownLines';
import type { RootCause } from './rootCause';

const lossKinds = ['lost', 'missing', 'rolledBack', 'changed-by-restart'];
/** What clients see later in a history that has lost writes. */
const aftermathKinds = [
  'guards',
  'incomplete',
  'impossible',
  'stale',
  'revisionsBack',
  'wrongRevisions',
];
/** A watch that resumes after the loss meets revisions that are used a second time. */
const resumedKinds = ['missed', 'progress', 'regress', 'wrongStart', 'split'];
/** A shrunk plan that needs one of these shows more than a restart does. */
export const otherFaults = ['power', 'partition', 'pause', 'snapshot', 'membership'] as const;

const SHORT_STEPS_MAX = 4;

/** Whether a search has shown the loss with one kill during ordinary writes. */
function isLossByKill(cause: RootCause): boolean {
  const { kind, traits = [] } = cause.finding;
  const isOfSweep = traits.includes('writes') && traits.includes('no-power-failure');
  // `requests` has no fault but a kill of all members.
  const isLost = kind === 'lost' && (isOfSweep || placeOf(cause.witness) === 'requests');
  const isOfPlan = kind === 'missing' && traits.includes('kill') && stepCountOf(cause) === 1;
  return (isLost || isOfPlan) && cause.upstream === undefined;
}

function stepCountOf({ finding }: RootCause): number {
  return finding.counts?.['steps'] ?? Infinity;
}

function consequencesOf(root: RootCause, causes: readonly RootCause[]): readonly RootCause[] {
  const unexplained = causes.filter(
    ({ witness, known, upstream, finding }) =>
      witness.target === root.witness.target &&
      (known === undefined) === (root.known === undefined) &&
      upstream === undefined &&
      finding !== root.finding &&
      finding.attempt === undefined,
  );
  const losses = unexplained.filter(
    ({ finding: { kind, trigger, traits = [] } }) =>
      lossKinds.includes(kind) &&
      trigger === 'fault' &&
      !otherFaults.some((fault) => traits.includes(fault)),
  );
  const histories = [root, ...losses].flatMap(({ properties, symptoms }) =>
    [...properties, ...symptoms].map(placeOf),
  );
  const aftermath = unexplained.filter(
    ({ finding, properties }) =>
      [...aftermathKinds, ...resumedKinds].includes(finding.kind) &&
      properties.every((one) => one.finding?.fault && histories.includes(placeOf(one))),
  );
  const ofScripts = unexplained.filter(
    ({ finding: { kind, trigger, traits = [], marks }, witness }) =>
      (marks
        ? traits.includes('kill') || traits.includes('power')
        : trigger === 'fault' && placeOf(witness) === 'situations') &&
      [...aftermathKinds, 'counting', 'wrong-response'].includes(kind),
  );
  return [...new Set([...losses, ...aftermath, ...ofScripts])];
}

function join(
  causes: readonly RootCause[],
  root: RootCause,
  joined: readonly RootCause[],
): readonly RootCause[] {
  if (!causes.includes(root)) return causes;
  const symptoms = [root.symptoms, ...joined.flatMap((one) => [one.properties, one.symptoms])];
  const entry = joinedEntry([root, ...joined].flatMap((one) => one.entry ?? []));
  return causes
    .filter((cause) => !joined.includes(cause))
    .map((cause) => (cause === root ? { ...root, symptoms: symptoms.flat(), ...entry } : cause));
}

/** The title of a situation, or a fault, would claim more than a cause that needs neither. */
function leaderOf(group: readonly RootCause[]): RootCause {
  const plain = group.filter(
    ({ finding: { explainedBy, fault, trigger }, witness }) =>
      !explainedBy || (!fault && trigger === 'client' && placeOf(witness) !== 'situations'),
  );
  const worst = plain.filter(({ harm }) => harm === plain[0]!.harm);
  // A shrunk plan comes with a script, and a row says more than a long plan does.
  return (
    plain.find(({ finding }) => finding.breaks) ??
    worst.find((one) => stepCountOf(one) <= SHORT_STEPS_MAX) ??
    worst.find(({ finding }) => !finding.explainedBy) ??
    worst[0] ??
    group[0]!
  );
}

/** `all` is sorted by severity. A finding with an upstream issue stays apart. */
export function joinedCauses(all: readonly RootCause[]): readonly RootCause[] {
  const nameOf = ({ finding, witness, known }: RootCause): string =>
    [witness.target, known === undefined, finding.explainedBy ?? finding.signature].join();
  let causes = all;
  for (const group of groupBy(
    all.filter(({ upstream }) => !upstream),
    nameOf,
  ).values()) {
    const leader = leaderOf(group);
    causes = join(
      causes,
      leader,
      group.filter((one) => one !== leader),
    );
  }
  for (const root of causes.filter(isLossByKill))
    causes = join(causes, root, consequencesOf(root, causes));
  return causes;
}
