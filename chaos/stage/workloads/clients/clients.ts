/**
 * Workload clients: each performs one operation at a time and records request and response.
 *
 * Most clients are pinned to one member, so that a faulty member gets many requests. Every third
 * rotates, so that the members' responses are compared. After an indeterminate outcome a client
 * continues as a new process, since the old operation may still take effect at any time and a
 * process has at most one open operation.
 */
import { OperationClient } from '../../../../src/etcd/client';
import { hasResponse } from '../../../../reports';
import { storeClient } from '../../../cluster/targets/storeClient';
import { pause } from '../../../time/wait';
import type { Workload } from '..';
import type { Quota } from './quota';
import type { ClientSetting } from './watchingClients';

export interface RunClientsOptions extends ClientSetting {
  /** Member names by the member id in responses. */
  readonly memberNames: ReadonlyMap<bigint, string>;
  readonly workload: Workload;
  readonly clientCount: number;
  /** Whether clients may compact the store. */
  readonly mayCompact: boolean;
  /** Mean pause of a client between two operations. */
  readonly pauseMs: number;
  /** Time after which a request's outcome counts as indeterminate. */
  readonly timeoutMs: number;
  /** Counts and paces the operations. Default: clients work as fast as they can. */
  readonly quota?: Quota | undefined;
  /** Called for each operation, before it is sent. */
  readonly onInvoke: () => void;
  /** Called for each operation that got a response. */
  readonly onResponse: (isOk: boolean) => void;
  /** Stops the clients; each one finishes its current operation. */
  readonly stop: AbortSignal;
}

/** Backoff after a failure, since requests to a dead member fail thousands of times a second. */
const FAILURE_PAUSE_MS = 100;
const ROTATING_EVERY = 3;

/** Runs all clients until they stop. Returns the first history process id they did not use. */
export async function runClients(options: RunClientsOptions): Promise<number> {
  const clientRuns = Array.from({ length: options.clientCount }, (_, client) =>
    runClient(options, client),
  );
  const lastProcesses = await Promise.all(clientRuns);
  return Math.max(...lastProcesses) + 1;
}

async function runClient(options: RunClientsOptions, client: number): Promise<number> {
  const { members, workload, recorder, clientCount, pauseMs, timeoutMs, stop } = options;
  const { ownsStore = false, quota } = options;
  const random = options.random.stream(`client ${client}`);
  const generator = workload.generator({
    random: random.stream('work'),
    client,
    clientCount,
    isShared: options.scope.root !== '',
    mayCompact: options.mayCompact,
  });
  const endpoints = members.map(({ clientUrl }) => clientUrl);
  using etcd = storeClient(endpoints, options.access, { timeoutMs });
  const memberName = (id: bigint): string | undefined => options.memberNames.get(id);
  const common = { ...options.scope, vocabulary: workload.vocabulary, memberName, ownsStore };
  const memberClients = members.map(
    (_, i) => new OperationClient(etcd, { ...common, endpoint: i }),
  );
  const isRotating = client % ROTATING_EVERY === ROTATING_EVERY - 1;
  let process = client;
  for (let turn = 0; !stop.aborted; turn += 1) {
    const memberIndex = (client + (isRotating ? turn : 0)) % members.length;
    await quota?.take();
    if (stop.aborted) break;
    await etcd.turn();
    const request = generator.next();
    const member = members[memberIndex]!.name;
    const id = recorder.invoke({ process, member, ...request });
    options.onInvoke();
    const completion = await memberClients[memberIndex]!.perform(request);
    recorder.complete(id, { member, ...completion });
    const isAnswered = hasResponse({ outcome: completion.type, error: completion.error });
    if (isAnswered) options.onResponse(completion.type === 'ok');
    quota?.settle(isAnswered);
    generator.observe(request, completion);
    if (completion.type === 'info') process += clientCount;
    const hasFailed = completion.type === 'fail' && completion.error !== undefined;
    await pause(random.around(hasFailed ? FAILURE_PAUSE_MS : pauseMs), stop);
  }
  return process;
}
