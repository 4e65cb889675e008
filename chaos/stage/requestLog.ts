/** Records a script's requests. Scripts write gigabytes, so long values and lists are abridged. */
import { describeRequest } from '../../models/etcd/etcdDescribe';
import type { EtcdClient, OperationRequest } from '../../src/etcd/client';
import type { HistoryRecorder } from '../../src/history';

const CHARACTERS_MAX = 80;
const ITEMS_MAX = 8;
const ITEMS_KEPT = 2;
/** Requests whose responses carry a revision that the revision rules check. */
const HAS_REVISION = /^(?:range|put|delete|txn|compact|lease)/;

export class RequestLog {
  /** Client process ids that can be reused: no request is open or has an unknown outcome. */
  private readonly idleProcesses: number[] = [];
  private processCount = 0;
  private readonly failedRequests = new WeakMap<object, OperationRequest>();
  private readonly ids = new WeakMap<object, number>();

  observe(client: EtcdClient, recorder: HistoryRecorder, names: readonly string[]): () => void {
    return client.observe((request, endpoint) => {
      const process = this.idleProcesses.pop() ?? this.processCount++;
      const member = names[endpoint]!;
      const shortRequest = { ...request, value: abridged(request.value) };
      const id = recorder.invoke({ process, member, ...shortRequest });
      return ({ rev, value, ...completion }, outcome) => {
        recorder.complete(id, {
          ...completion,
          member,
          ...(typeof value === 'object' && { value: abridged(value) }),
          ...(rev !== undefined && hasCurrentRevision(request) && { rev }),
        });
        this.ids.set(outcome, id);
        if (outcome.type !== 'ok') this.failedRequests.set(outcome, shortRequest);
        if (completion.type !== 'info') this.idleProcesses.push(process);
      };
    });
  }

  /** Returns the history id of the request that had this outcome. */
  idOf(outcome: object): number | undefined {
    return this.ids.get(outcome);
  }

  /** Describes the request whose outcome was `failure`. */
  describe(failure: object): string | undefined {
    const request = this.failedRequests.get(failure);
    return request && describeRequest(request);
  }
}

/** Whether a response must have the latest revision; serializable reads may be stale. */
function hasCurrentRevision({ f, value }: OperationRequest): boolean {
  return HAS_REVISION.test(f) && !(value as { serializable?: boolean } | undefined)?.serializable;
}

/** Returns a copy of bounded size. An object with truncated lists gets the field `omitted`. */
export function abridged(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(abridged);
  const copy: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) {
    if (name === 'value' && typeof field === 'string' && field.length > CHARACTERS_MAX) {
      copy[name] = `<${Buffer.byteLength(field)} bytes>`;
    } else if (Array.isArray(field) && field.length > ITEMS_MAX && !field.some(hasLease)) {
      copy[name] = abridged(field.slice(0, ITEMS_KEPT));
      copy['omitted'] = Number(copy['omitted'] ?? 0) + field.length - ITEMS_KEPT;
    } else copy[name] = abridged(field);
  }
  // Set `more` on a truncated range response, so that checks do not treat omitted keys as absent.
  return 'kvs' in copy && 'omitted' in copy ? { ...copy, more: true } : copy;
}

/** Whether a key-value pair has a lease. The lease checks need all such pairs in the history. */
function hasLease(item: unknown): boolean {
  return typeof item === 'object' && item !== null && 'lease' in item && item.lease !== '0';
}
