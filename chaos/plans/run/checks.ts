/** Defines the checks that the random request test reports. */
import { defineCheck, findingKinds, type Check } from '../../../models';

const keysRead = { operations: 1, 'keys read': 1 };

export const responsesCheck = defineCheck({
  id: 'requests',
  title: 'Each request, with all its options, gets the same response as from etcd',
  kind: 'wrong-response',
  failureTitle: 'A response differed from that of etcd',
  category: 'api',
  evidence: keysRead,
});

export const agreementCheck = defineCheck({
  ...findingKinds.diverged,
  id: 'requests-agreement',
  title: 'Every request has the same effect on all members',
  evidence: keysRead,
});

export const durabilityCheck = defineCheck({
  id: 'requests-lasting',
  title: 'Acknowledged writes survive compactions and restarts',
  kind: 'changed-by-restart',
  failureTitle: 'The data after a restart differed from the data before it',
  category: 'data',
  evidence: { operations: 1, 'keys after compactions': 1, 'keys after restarts': 1 },
});

export const rawCallsCheck = defineCheck({
  ...durabilityCheck,
  id: 'requests-calls',
  title: 'After any API calls, a restart preserves all data',
  evidence: { operations: 1, 'keys after restarts': 1 },
});

export const noCrashCheck = defineCheck({
  ...findingKinds.crash,
  id: 'requests-alive',
  title: 'No request crashes a member',
  evidence: { operations: 1, sequences: 1 },
});

/** Names the result for a defect of a check. The second and later ones get a number. */
export function numbered({ id, title }: Check, number: number): Pick<Check, 'id' | 'title'> {
  return number === 1 ? { id, title } : { id: `${id}-${number}`, title: `${title} (${number})` };
}
