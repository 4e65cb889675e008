/** The parts of a record, in the order in which their differences are followed up. */
import type { TargetChoice } from '../../../cluster/targets/makeTarget';
import type { ProfileName } from '../../../stage/workloads/profile';
import { basicCallParts, otherCallParts } from '../calls/matrix';
import type { Part } from '../facts';
import { certificateParts } from './certificates';
import { countersPart } from './counters';
import { fileCallParts } from './fileCalls';
import { flagsPart } from './flags';
import { memoryPart } from './memory';
import { planParts } from './plans';
import { rowsPart } from './rows';
import { upgradePart } from './upgrade';

export function partsOf(
  target: TargetChoice,
  profile: ProfileName,
  baseline?: TargetChoice,
): readonly Part[] {
  // Only the rows keep to the run's own keys.
  if (target.kind === 'endpoints') return [rowsPart];
  const isKubernetes = profile === 'kubernetes';
  const ofApi = (...parts: readonly Part[]) => (isKubernetes ? [] : parts);
  const { saved, drawn } = planParts(isKubernetes);
  return [
    flagsPart,
    ...ofApi(...basicCallParts),
    ...saved,
    ...ofApi(countersPart, ...otherCallParts),
    ...(baseline ? [upgradePart(baseline)] : []),
    ...fileCallParts,
    ...drawn,
    ...certificateParts,
    ...ofApi(memoryPart),
    rowsPart,
  ];
}
