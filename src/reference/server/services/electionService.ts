/** The Election service. The oldest key under an election name identifies the leader. */
import type { ServerWritableStream, UntypedServiceImplementation } from '@grpc/grpc-js';
import type {
  CampaignRequest,
  CampaignResponse,
  LeaderKey,
  LeaderRequest,
  LeaderResponse,
  ProclaimRequest,
  ProclaimResponse,
  ResignRequest,
  ResignResponse,
} from '../../../api';
import { kvErrors } from '../../kv/kvErrors';
import type { Key, KeyValue, Login, RequestOp, Revision, TxnRequest } from '../../kv/types';
import { checkTxn } from '../../kv/validate';
import { toKey, toNumber } from './fromWire';
import { headerAt, unaryHandler } from './handler';
import type { ServiceContext } from './serviceContext';
import { InternalWatch } from './innerWatch';
import { deleteOp, isCreatedAt, putOp, rangeOfQueue, type KeyQueue } from './keyQueue';
import { proposeCommand, type ProposalResult } from './proposing';
import { writeAndFlush } from './serverStreaming';
import { keyValueToWire } from './toWire';
import type { Caller, WaitingCalls } from './waitingCalls';

type TxnCommand = { readonly kind: 'txn'; readonly request: TxnRequest };
type ObserveStream = ServerWritableStream<LeaderRequest, LeaderResponse>;

export function electionHandlers(
  context: ServiceContext,
  queue: KeyQueue,
  waiting: WaitingCalls,
): UntypedServiceImplementation {
  const election = new ElectionCalls(context, queue);
  return {
    campaign: waiting.unary(election.campaign.bind(election)),
    proclaim: unaryHandler(context, election.proclaim.bind(election)),
    leader: unaryHandler(context, election.leader.bind(election)),
    observe: waiting.streaming(election.observe.bind(election)),
    resign: unaryHandler(context, election.resign.bind(election)),
  };
}

class ElectionCalls {
  constructor(
    private readonly context: ServiceContext,
    private readonly queue: KeyQueue,
  ) {}

  async campaign(request: CampaignRequest, caller: Caller): Promise<CampaignResponse> {
    const { name, value } = request;
    const entry = await this.queue.enter(toKey(name), request.lease, value, caller);
    const { key, since: createRevision, lease, existing: existingValue, revision } = entry;
    if (existingValue !== undefined && !value.equals(existingValue)) {
      const { result } = await this.applyIfUnchanged(
        key,
        createRevision,
        putOp(key, value, lease),
        caller.login,
      );
      if (!result.succeeded) throw kvErrors.notElected();
    }
    await this.queue.untilFirst(entry, caller, kvErrors.notElected);
    const leader = { name, key: Buffer.from(key, 'latin1'), rev: BigInt(createRevision), lease };
    return { header: headerAt(this.context, revision), leader };
  }

  async proclaim(
    { leader, value }: ProclaimRequest,
    login: Login | undefined,
  ): Promise<ProclaimResponse> {
    const { key, createRevision } = keyOf(leader);
    const session = await this.queue.session(leader!.lease, login);
    const { revision } = await this.queue.revokeOnFailure(session, login, async () => {
      const put = putOp(key, value, session.lease);
      const applied = await this.applyIfUnchanged(key, createRevision, put, login, value.length);
      if (!applied.result.succeeded) throw kvErrors.notElected();
      return applied;
    });
    return { header: headerAt(this.context, revision) };
  }

  async resign({ leader }: ResignRequest, login: Login | undefined): Promise<ResignResponse> {
    const { key, createRevision } = keyOf(leader);
    const { revision } = await this.applyIfUnchanged(key, createRevision, deleteOp(key), login);
    return { header: headerAt(this.context, revision) };
  }

  async leader({ name }: LeaderRequest, login: Login | undefined): Promise<LeaderResponse> {
    await this.context.backend.linearizableRead();
    const leader = this.queue.first(toKey(name), login);
    if (leader === undefined) throw kvErrors.noneElected();
    return this.response(this.context.backend.view.revision, leader);
  }

  /** Streams each leader and every value it proclaims, until the client disconnects. */
  async observe(call: ObserveStream, caller: Caller): Promise<void> {
    const name = toKey(call.request.name);
    const { backend } = this.context;
    await backend.linearizableRead();
    for (;;) {
      caller.signal.throwIfAborted();
      const leader = this.queue.first(name, caller.login);
      const { revision } = backend.view;
      const range = leader === undefined ? rangeOfQueue(name) : { key: leader.key, rangeEnd: '' };
      const watch = new InternalWatch(backend.watches, [range], caller.signal);
      try {
        if (leader === undefined) {
          await watch.next();
          continue;
        }
        await writeAndFlush(call, this.response(revision, leader));
        await this.follow(call, watch, revision);
      } finally {
        watch.close();
      }
    }
  }

  /** Sends each change of the leader's key after revision `after`, until the key is deleted. */
  private async follow(call: ObserveStream, watch: InternalWatch, after: Revision): Promise<void> {
    for (;;) {
      const { events, revision } = await watch.next();
      // The missed events were compacted, so the leader must be read from the state again.
      if (events.length === 0) return;
      for (const { type, kv } of events) {
        if (type === 'delete') return;
        if (kv.modRevision > after) await writeAndFlush(call, this.response(revision, kv));
      }
    }
  }

  /** Applies `op` only if the key's create revision is still `createRevision`. */
  private async applyIfUnchanged(
    key: Key,
    createRevision: Revision,
    op: RequestOp,
    login: Login | undefined,
    bytes = 0,
  ): Promise<ProposalResult<TxnCommand>> {
    const compare = [isCreatedAt(key, createRevision)];
    const request: TxnRequest = { compare, success: [op], failure: [] };
    checkTxn(request, this.context.limits.txnOpsMax);
    return proposeCommand(this.context, { kind: 'txn', request }, bytes, login);
  }

  private response(revision: Revision, leader: KeyValue): LeaderResponse {
    return { header: headerAt(this.context, revision), kv: keyValueToWire(leader) };
  }
}

function keyOf(leader: LeaderKey | undefined): {
  readonly key: Key;
  readonly createRevision: Revision;
} {
  if (leader === undefined) throw kvErrors.leaderNotGiven();
  return { key: toKey(leader.key), createRevision: toNumber(leader.rev) };
}
