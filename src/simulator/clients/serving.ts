/** Serves the clients' requests in a member's process, by the same paths as the gRPC services. */
import type { RecordedCompletion, RequestOf, TxnOperation, Write } from '../../history';
import { NotServed } from '../../reference/member/notServed';
import { checkTxn, isReadOnlyTxn } from '../../reference/kv/validate';
import type { Users } from '../access/users';
import type { SimMember } from '../cluster/simMember';
import type { SimRequest } from '../plan/operations';
import type { RequestOracle } from '../requests/requestOracle';
import type { SimWorld } from '../world';
import type { ClientCalls, Respond } from './calls';
import { completionOf, orRejection, readFrom, toCommand } from '../plan/commands';

export class Serving {
  /** If the cluster has `users`, the clients write as root. */
  constructor(
    private readonly world: SimWorld,
    private readonly calls: ClientCalls,
    private readonly users: Users | undefined,
    private readonly oracle: RequestOracle | undefined,
  ) {}

  serve(member: SimMember, request: SimRequest, respond: Respond): void {
    switch (request.f) {
      case 'range':
        return this.range(member, request, respond);
      case 'txn':
        return this.txn(member, request, respond);
      case 'leaseKeepAlive':
      case 'leaseTimeToLive':
        return this.askLeader(member, request, respond);
      default:
        return this.propose(member, request, respond);
    }
  }

  private range(member: SimMember, request: RequestOf<'range'>, respond: Respond): void {
    const read = (): void => {
      const completion = readFrom(member.driver!.machine, request.key, request.value);
      if (completion.type === 'fail') this.world.marks.hit('read of a compacted revision');
      this.respondLocally(member, request, completion, respond);
    };
    if (request.value.serializable) read();
    else this.afterBarrier(member, respond, read);
  }

  private txn(member: SimMember, request: RequestOf<'txn'>, respond: Respond): void {
    const command = toCommand(request, this.world.plan.options.valueBytes);
    if (command.kind !== 'txn') throw new Error(`a transaction became a ${command.kind}`);
    const rejection = orRejection(() => checkTxn(command.request));
    if (rejection !== undefined) {
      return this.respondLocally(member, request, completionOf(rejection, 0), respond);
    }
    if (!isReadOnlyTxn(command.request)) return this.propose(member, request, respond);
    this.afterBarrier(member, respond, () => {
      const { machine } = member.driver!;
      const result = orRejection(() => machine.readTxn(command.request));
      this.respondLocally(member, request, completionOf(result, machine.revision), respond);
    });
  }

  private propose(member: SimMember, request: Write, respond: Respond): void {
    const { valueBytes } = this.world.plan.options;
    const command = this.users?.asRoot(member, request) ?? toCommand(request, valueBytes);
    this.oracle?.proposing(member, request);
    this.calls.propose(member, command, respond);
  }

  private askLeader(
    { id, driver }: SimMember,
    { f, value }: RequestOf<'leaseKeepAlive' | 'leaseTimeToLive'>,
    respond: Respond,
  ): void {
    const isRenewal = f === 'leaseKeepAlive';
    const check = this.oracle?.leases.asked(id, value.lease, isRenewal);
    driver!.leases.sendRequest(isRenewal ? 'renew' : 'timeToLive', BigInt(value.lease), (reply) => {
      if (reply instanceof NotServed) return this.calls.reject(reply, respond);
      check?.(reply);
      respond({ type: 'ok', value: { ttlSeconds: reply.remainingSeconds } });
    });
  }

  /** Calls `read` once the member has every write that completed before now. */
  private afterBarrier({ id, driver }: SimMember, respond: Respond, read: () => void): void {
    const { freshReads } = this.world.invariants;
    const { requiredIndex } = freshReads;
    driver!.readBarrier((rejection) => {
      if (rejection !== undefined) return this.calls.reject(rejection, respond);
      freshReads.served(id, driver!.machine.appliedIndex, requiredIndex);
      read();
    });
  }

  private respondLocally(
    { id, driver }: SimMember,
    request: TxnOperation,
    completion: RecordedCompletion,
    respond: Respond,
  ): void {
    this.oracle?.model.checkLocal(id, driver!.machine.appliedIndex, request, completion);
    respond(completion, completion.rev);
  }
}
