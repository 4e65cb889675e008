/**
 * Writes the lines of a script that check a response. Each is `defect_if`, `correct_if` or `expect`
 * with a condition from `helpers.sh`.
 */
import { describeFields } from '../../../models/etcd/etcdDescribe';
import type { WatchRequest, WatchResponse } from '../../../src/api';
import { allRpcs, type DescMessage } from '../../../src/api/schema';
import { escapeTerminal } from '../../../src/base/helpers/escapes';
import { shellWord } from '../../../src/base/helpers/shell';
import { shortened } from '../../../src/base/helpers/words';
import { plainMessage } from '../../../src/etcd/client';
import { withoutSecrets } from '../../../src/base/runtime/secrets';
import type { Correct } from './correct';
import { NotExpressible } from './etcdctl';
import { gatewayValue } from '../../../src/etcd/client/gateway';
import { isServed, isUnanswered, type Exchange } from './steps';
import type { Message } from '../../cluster/transcript';
import type { Variables } from './variables';

export interface VerdictOptions {
  readonly variables: Variables;
  readonly hasGateway: boolean;
  /** Whether the revision in the header is the same in every run. */
  readonly hasRevision: boolean;
  /** Whether earlier requests overlapped, so that their revisions depend on timing. */
  readonly isConcurrent: boolean;
}

/** A client that gave up sooner than this did not wait for a response. */
const PATIENCE_MS_MIN = 1_000;

/** These messages and fields differ between two clusters, or between two clients. */
const VARYING_MESSAGE = /^(?:ResponseHeader|StatusResponse|SnapshotResponse|Member)$/;
const VARYING_FIELD = /^(?:ID|memberID|token|watch_id|created|fragment|cancel_reason)$/;

/** Returns the names of all other fields that a response can have, at any depth. */
export function comparedFields(): readonly string[] {
  const messages = new Set<DescMessage>([...allRpcs.values()].map(({ output }) => output));
  const names = new Set<string>();
  for (const { name: own, fields } of messages)
    for (const { name, message } of VARYING_MESSAGE.test(own) ? [] : fields) {
      if (message !== undefined) messages.add(message);
      else if (!VARYING_FIELD.test(name)) names.add(name);
    }
  return [...names];
}

export function comment(label: string, messages: readonly Message[]): string {
  const texts = messages.map((one) => describeFields(plainMessage(one, ['header']), false));
  return `# ${escapeTerminal(shortened(withoutSecrets(`${label} ${texts.join(', ')}`), 300))}`;
}

/** Returns what a step that only prepares the defect must get, for the rest to prove anything. */
export function expectationOf(
  step: Exchange,
  { mayHaveCrashed, isSuspect }: Readonly<Record<'mayHaveCrashed' | 'isSuspect', boolean>>,
  variables: Variables,
): string {
  const { error, atMs, endMs } = step;
  if (isServed(step)) return 'expect is_answer';
  const isAbandoned = error !== undefined && isUnanswered(step) && endMs - atMs < PATIENCE_MS_MIN;
  if (error?.code === 'unavailable' || isUnanswered(step))
    return `expect ${mayHaveCrashed && !isAbandoned ? 'is_answer' : 'is_understood'}`;
  if (isSuspect) return 'expect is_answer';
  return `expect has_error ${variables.word(error!.error, step.rpc)}`;
}

/** Returns the lines that compare a response with the defect, and with the correct behaviour. */
export function verdictLines(step: Exchange, options: VerdictOptions): readonly string[] {
  const { correct } = step;
  const { pick, responses, error } = evidenceIn(step, options.hasGateway);
  const json = (message: Message): string =>
    options.variables.word(responseJson(options.hasRevision, message), step.rpc);
  const lines = pick === undefined ? [] : [pick];
  if (error !== undefined)
    lines.push(`defect_if has_error ${options.variables.word(error, step.rpc)}`);
  else if (correct?.type === 'rejection') lines.push('defect_if is_served');
  else if (correct?.type === 'values')
    lines.push(`defect_if lacks_values ${json(correct.message)}`);
  else if (options.isConcurrent) throw new NotExpressible('requests that race for revisions');
  else {
    const texts = responses.map(json).join(' ');
    lines.push(comment('With the defect:', responses), `defect_if matches ${texts}`);
  }
  if (correct === undefined || (correct.type === 'served' && error === undefined)) return lines;
  return [...lines, `correct_if ${conditionOf(correct, json)}`];
}

function conditionOf(correct: Correct, json: (message: Message) => string): string {
  if (correct.type === 'rejection') return `is_rejected ${correct.texts.map(shellWord).join(' ')}`;
  if (correct.type === 'values') return `has_values ${json(correct.message)}`;
  if (correct.type === 'events') return `has_events ${correct.start} ${json(correct.message)}`;
  return correct.type === 'response' ? `matches ${json(correct.message)}` : 'is_served';
}

interface Evidence {
  /** The line that reduces the output of a stream to these responses. */
  readonly pick?: string;
  readonly responses: readonly Message[];
  readonly error?: string | undefined;
}

/** On a stream, the evidence is the response to one request, or all that one watch got. */
function evidenceIn(step: Exchange, hasGateway: boolean): Evidence {
  const { rpc, requests, responses, offending = requests[0]!, correct } = step;
  const silence = isUnanswered(step) ? 'no response' : (step.error?.error ?? 'no response');
  const isAboutEvents = rpc === 'Watch' && (correct === undefined || correct.type === 'events');
  if (!hasGateway && rpc === 'Watch' && !isAboutEvents)
    throw new NotExpressible('a watch whose creation is checked');
  if (!hasGateway && rpc === 'LeaseGrant') throw new NotExpressible('the id of a lease');
  if (!step.isStream || !hasGateway)
    return { responses, error: isServed(step) ? undefined : silence };
  const all = responses as readonly (Message & WatchResponse)[];
  const isAsking = (one: Message): boolean =>
    rpc !== 'Watch' || (one as Partial<WatchRequest>).requestUnion?.$case === 'createRequest';
  const index = requests.slice(0, requests.indexOf(offending) + 1).filter(isAsking).length - 1;
  const answer = all.filter(({ created }) => rpc !== 'Watch' || created)[index];
  if (answer === undefined || answer.canceled || !isAboutEvents) {
    const error = answer?.canceled ? answer.cancelReason : answer ? undefined : silence;
    return { pick: `pick_response ${index + 1}`, responses: answer ? [answer] : [], error };
  }
  const own = all
    .slice(all.indexOf(answer))
    .filter(({ watchId, created }) => watchId === answer.watchId || (watchId < 0n && !created));
  return { pick: `pick_watch ${index + 1}`, responses: own };
}

/** Returns a response as JSON. Only for keys and progress is its revision the same everywhere. */
function responseJson(isAboutKeys: boolean, message: Message): string {
  const { header, events, created, canceled } = message as Partial<WatchResponse>;
  const isProgress = events?.length === 0 && !created && !canceled;
  const hasRevision = (isProgress || isAboutKeys) && header?.revision !== undefined;
  const revision = hasRevision && { header: gatewayValue({ revision: header.revision }) };
  return JSON.stringify({ ...revision, ...(gatewayValue(message) as object) });
}
