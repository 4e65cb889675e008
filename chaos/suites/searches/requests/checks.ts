/** Defines the checks that the random request test reports. */
import { defineCheck, findingKinds } from '../../../../models';
import { kinds } from '../../../plans/format/kinds';

const keysRead = { operations: 1, 'keys read': 1 };

export const responsesCheck = defineCheck({
  ...kinds.wrongResponse,
  id: 'requests',
  title: 'Each request, with all its options, gets the response that the model expects',
  evidence: keysRead,
});

export const agreementCheck = defineCheck({
  ...findingKinds.diverged,
  id: 'requests-agreement',
  title: 'Every request has the same effect on all members',
  evidence: keysRead,
});

export const durabilityCheck = defineCheck({
  ...kinds.changedByRestart,
  id: 'requests-lasting',
  title: 'Acknowledged writes survive compactions and restarts',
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
