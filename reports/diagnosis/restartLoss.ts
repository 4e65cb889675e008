/**
 * Joins the findings of a store that loses writes whenever it is killed. Every test with a restart
 * then fails in its own way, and none of those failures is evidence of a second defect.
 */
import { placeOf } from '../checkNames';
import type { RootCause } from './rootCause';

const lossKinds = ['lost', 'missing', 'rolledBack'];
/** What clients see later in a history that has lost writes. */
const aftermathKinds = ['guards', 'incomplete'];
/** A shrunk plan that needs one of these shows more than a restart does. */
const otherFaults = ['power', 'partition', 'pause', 'snapshot', 'membership'];

/** Whether a search has shown the loss with one kill during ordinary writes. */
function isLossByKill({ finding: { kind, traits = [] }, upstream }: RootCause): boolean {
  const isPlain = traits.includes('writes') && traits.includes('no-power-failure');
  return kind === 'lost' && isPlain && upstream === undefined;
}

function consequencesOf(root: RootCause, causes: readonly RootCause[]): readonly RootCause[] {
  const unexplained = causes.filter(
    ({ witness, known, upstream, finding }) =>
      witness.target === root.witness.target &&
      known === root.known &&
      upstream === undefined &&
      finding.attempt === undefined,
  );
  const losses = unexplained.filter(
    ({ finding: { kind, trigger, traits = [] } }) =>
      lossKinds.includes(kind) &&
      trigger === 'fault' &&
      !traits.some((trait) => otherFaults.includes(trait)),
  );
  const histories = losses.flatMap(({ properties }) => properties.map(placeOf));
  const aftermath = unexplained.filter(
    ({ finding, properties }) =>
      aftermathKinds.includes(finding.kind) &&
      properties.every((one) => one.finding?.fault && histories.includes(placeOf(one))),
  );
  return [...losses, ...aftermath];
}

/** Each joined finding keeps its entry for known.yaml, since the link is only probable. */
export function withOneRestartLoss(all: readonly RootCause[]): readonly RootCause[] {
  return all.filter(isLossByKill).reduce((causes, root) => {
    const joined = consequencesOf(root, causes);
    const symptoms = [root.symptoms, ...joined.flatMap((one) => [one.properties, one.symptoms])];
    const knownYaml = [root, ...joined].flatMap((one) => one.knownYaml);
    return causes
      .filter((cause) => !joined.includes(cause))
      .map((cause) => (cause === root ? { ...root, symptoms: symptoms.flat(), knownYaml } : cause));
  }, all);
}
