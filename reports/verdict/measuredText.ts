/** Says what a finding does and what causes it: as far as its control runs have shown that. */
import type { Finding } from '../../models/check';
import {
  senders,
  weakestSender,
  type BySender,
  type Outage,
  type Sender,
} from '../../models/controls';

const senderLabels: Readonly<Record<Sender, string>> = {
  root: 'root',
  writer: 'a user with write permission',
  reader: 'a user with read permission',
  planned: 'the user of the plan',
  user: 'a user without permissions',
  anonymous: 'a client without a login',
};

/** What the test did, which need not be what the defect takes. */
const circumstances = {
  client: 'seen with ordinary requests',
  administrator: 'seen with administrative requests',
  fault: 'seen after a fault',
} as const;

const restartTexts = {
  serves: 'A restart brought service back.',
  crashes: 'A restart ended in another crash.',
  hangs: 'After a restart, requests got no response.',
} as const;

export function describeCrashed({ crashed, members }: Outage): string {
  if (crashed === 0) return 'a process that the members depend on';
  if (members === 1) return 'the only member';
  return crashed === members ? `all ${members} members` : `${crashed} of ${members} members`;
}

function describeOutage(outage: Outage): string {
  const { crashed, members, othersServe } = outage;
  const start = `It crashed ${describeCrashed(outage)}`;
  if (crashed === members || crashed === 0 || othersServe === undefined) return `${start}.`;
  return `${start}, ${othersServe ? 'and the rest kept serving' : 'which left no quorum'}.`;
}

/** Returns a sentence about one control, unless that has no result. */
function recurrence(hasRecurred: boolean | undefined, condition: string): string | undefined {
  if (hasRecurred === undefined) return undefined;
  return `It ${hasRecurred ? 'also occurred' : 'did not occur'} ${condition}.`;
}

export function describeEffect({ controls = {}, crash, effect }: Finding): string {
  if (crash?.hasSurvived) return 'The member kept running, possibly with damaged state.';
  const { outage, onThreeMembers, afterRestart } = controls;
  const restart = outage?.afterRestart ?? crash?.afterRestart;
  const onCluster = recurrence(onThreeMembers, 'on 3 members');
  const sentences = crash
    ? [
        outage && describeOutage(outage),
        onThreeMembers === false && onCluster,
        restart && restartTexts[restart],
      ]
    : [onCluster, recurrence(afterRestart, 'after a restart of all members')];
  return [...sentences, effect && `In general: ${effect}`].filter(Boolean).join(' ');
}

/** Names the weakest sender that caused the failure, and the next one if that did not. */
function describeSenders(results: BySender = {}): string | undefined {
  const weakest = weakestSender(results);
  if (weakest === undefined) return undefined;
  const harmless = senders.find((sender) => results[sender] === false);
  return senderLabels[weakest] + (harmless ? `, but not ${senderLabels[harmless]}` : '');
}

function describeCause({ controls = {}, trigger }: Finding): readonly string[] {
  const { withoutFaults, allRequests, lastRequest } = controls;
  if (withoutFaults === false) return ['a fault: it did not occur without the faults of its plan'];
  const [all, last] = [allRequests, lastRequest].map(describeSenders);
  const isLastWeaker = weakestSender(lastRequest) !== weakestSender(allRequests);
  const parts = [
    allRequests?.anonymous
      ? 'any client: it needs no login, even if authentication is on'
      : all && `any client if authentication is off, and otherwise ${all}`,
    isLastWeaker && last && `the last request can come from ${last}`,
    withoutFaults && 'it needs no fault',
  ].filter((part) => typeof part === 'string');
  if (parts.length > 0) return parts;
  return trigger === undefined ? [] : [`not isolated; ${circumstances[trigger]}`];
}

export function describeTrigger(finding: Finding, hasOwnApi = false): string {
  // Kubernetes may reach a defect by other requests than these, so nothing shows that it cannot.
  const kubernetes = finding.isSentByKubernetes && !hasOwnApi && 'Kubernetes sends such requests';
  return [...describeCause(finding), kubernetes].filter(Boolean).join('; ');
}
