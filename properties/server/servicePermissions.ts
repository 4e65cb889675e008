/**
 * Sends the requests of the simulator's users through the gRPC handlers, with real tokens, and
 * checks them with the same oracle. The simulator shares the permission logic with these handlers,
 * but cannot tell whether each of them calls it, and with the right arguments.
 */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import { assertSame, assertTrue } from '../checks/assertions';
import { WatchService as WatchDefinition, type LeaseTimeToLiveResponse } from '../../src/api';
import { watchCreateRequest } from '../../src/etcd/client/watchStream';
import { toWire } from '../../src/etcd/client/wire';
import type { Applied, Command } from '../../src/reference/kv';
import { withLogin } from '../../src/reference/kv/access/localChecks';
import { kvHandlers } from '../../src/reference/server/services/kvService';
import { leaseHandlers } from '../../src/reference/server/services/leaseService';
import { loginOf, makeToken } from '../../src/reference/server/services/logins';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { WatchService } from '../../src/reference/server/services/watchService';
import { AccessOracle } from '../../src/simulator/access/accessOracle';
import { prng } from '../../src/simulator/plan/prng';
import type { UserRequest, UserWatch } from '../../src/simulator/plan/userRequests';
import { drawSetup, drawUserRequest } from '../../src/simulator/swarm/userWorkload';
import { propertyCheck } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { FakeEventLoop } from './fakeEventLoop';
import { contextOf, UnaryCalls, type CallError, type MethodName } from './unaryCalls';

const claim = {
  check: 'servicePermissions',
  sentence: 'Each key, lease and watch call is served exactly if the roles of its user allow it.',
};
const RUNS = 1;
const REQUESTS = 150;

export const checkServicePermissions = propertyCheck(claim, fc.nat(), run, RUNS);

function run(seed: number): void {
  const random = prng(String(seed), 'users');
  FakeEventLoop.during(() => {
    const harness = new ServiceHarness();
    const requests = Array.from({ length: REQUESTS }, () => drawUserRequest(random));
    for (const { user, request } of [...drawSetup(random), ...requests]) {
      harness.send(user, request);
    }
  });
}

class RecordingBackend extends SoloBackend {
  /** The outcome of the current request, if it reached the log. */
  outcome: Applied | undefined;

  override async propose(command: Command): Promise<Applied> {
    return (this.outcome = await super.propose(command));
  }
}

class ServiceHarness {
  private readonly backend = new RecordingBackend();
  private readonly context = contextOf(this.backend, () => Infinity);
  private readonly unary = new UnaryCalls(this.backend);
  private readonly oracle = new AccessOracle((details) => assertTrue(false, details));
  private renewals = 0;
  private readonly streamHandlers: Readonly<Record<string, unknown>> = {
    ...kvHandlers(this.context),
    ...new WatchService(this.context, this.backend.watches, {}).handlers,
    ...leaseHandlers(this.context),
  };

  constructor() {
    const { leases } = this.backend;
    const renew = leases.renew.bind(leases);
    leases.renew = (id) => {
      this.renewals++;
      return renew(id);
    };
  }

  send(user: string, request: UserRequest): void {
    const { backend, oracle } = this;
    const record = backend.access.users.find(({ name }) => name === user);
    // A deleted user has no valid token.
    if (backend.access.isEnabled && user !== '' && record === undefined) return;
    this.unary.token = record && makeToken(backend.access, record, Date.now());
    const call = { user, request, admittedAt: oracle.lastIndex };
    backend.outcome = undefined;
    const error = this.call(request);
    const outcome = backend.outcome as Applied | undefined;
    if (outcome !== undefined) oracle.applied(call, outcome);
    // A transaction is validated before its permissions are checked.
    if (error?.includes('duplicate key') === true) return;
    oracle.check(call, call.admittedAt, error);
    if (request.f !== 'range') return;
    const stream = this.open('rangeStream', toWire.range(request.key, request.value));
    oracle.check(call, call.admittedAt, stream.error);
  }

  /** Makes a call, and returns its error message, if any. */
  private call(request: UserRequest): string | undefined {
    switch (request.f) {
      case 'range':
        return this.callUnary('range', toWire.range(request.key, request.value));
      case 'put':
        return this.callUnary('put', toWire.put(request.key, request.value));
      case 'delete':
        return this.callUnary('deleteRange', toWire.delete(request.key, request.value));
      case 'txn':
        return this.callUnary('txn', toWire.txn(request.value));
      case 'compact':
        return this.callUnary('compact', { revision: BigInt(request.value.revision) });
      case 'leaseGrant': {
        const { lease, ttlSeconds } = request.value;
        return this.callUnary('leaseGrant', { ID: BigInt(lease!), TTL: BigInt(ttlSeconds) });
      }
      case 'leaseRevoke':
        return this.callUnary('leaseRevoke', { ID: BigInt(request.value.lease) });
      case 'leaseLeases':
        return this.callUnary('leaseLeases', {});
      case 'leaseTimeToLive':
        return this.timeToLive(request.value.lease, request.value.keys === true);
      case 'leaseKeepAlive':
        return this.keepAlive(request.value.lease);
      case 'watch':
        return this.watch(request);
      case 'access':
        return this.changeAccess({ kind: 'access', request: request.value });
    }
  }

  private callUnary(name: MethodName, request: object): string | undefined {
    const result = this.unary.call(name, { physical: false, ...request });
    return 'grpcError' in result ? result.grpcError.details : undefined;
  }

  private timeToLive(lease: string, keys: boolean): string | undefined {
    const result = this.unary.call('leaseTimeToLive', { ID: BigInt(lease), keys });
    if ('grpcError' in result) return result.grpcError.details;
    const shownKeys = (result.response as LeaseTimeToLiveResponse).keys.map(String);
    if (keys) this.oracle.checkLeaseKeys(lease, this.oracle.lastIndex, shownKeys);
    else assertSame('the keys that were not asked for', shownKeys, []);
    return undefined;
  }

  private keepAlive(lease: string): string | undefined {
    this.renewals = 0;
    const { error } = this.open('leaseKeepAlive', { ID: BigInt(lease) });
    assertSame('the number of renewals', this.renewals, error === undefined ? 1 : 0);
    return error;
  }

  private watch({ key, value }: UserWatch): string | undefined {
    const call = this.open('watch', {});
    const create = { $case: 'createRequest', value: watchCreateRequest({ key, ...value }) };
    call.emit('data', { requestUnion: create });
    const response = WatchDefinition.watch.responseDeserialize(call.responses[0] as Buffer);
    const { watcherCount } = this.backend.watches;
    assertTrue(!response.canceled || watcherCount === 0, 'a denied watch was created');
    call.emit('close');
    return response.canceled ? response.cancelReason : undefined;
  }

  /** Proposes the change directly, because the Auth service takes long to hash a password. */
  private changeAccess(command: Extract<Command, { kind: 'access' }>): string | undefined {
    const { backend } = this;
    const login = loginOf(this.context, this.metadata());
    void backend.propose(withLogin(backend.access, command, login));
    settlePromises();
    const { result } = backend.outcome!;
    return result instanceof Error ? result.message : undefined;
  }

  private open(name: string, request: object): StreamCall {
    const call = new StreamCall(request, this.metadata());
    (this.streamHandlers[name] as (call: StreamCall) => void)(call);
    settlePromises();
    return call;
  }

  private metadata(): Metadata {
    const metadata = new Metadata();
    if (this.unary.token !== undefined) metadata.set('token', this.unary.token);
    return metadata;
  }
}

/** The server's end of a streaming call with a single request. */
class StreamCall extends EventEmitter {
  readonly cancelled = false;
  readonly responses: unknown[] = [];
  error: string | undefined;

  constructor(
    readonly request: object,
    readonly metadata: Metadata,
  ) {
    super();
    this.on('error', ({ details }: CallError) => (this.error = details));
  }

  iterator(): readonly object[] {
    return [this.request];
  }

  write(response: unknown, sent?: () => void): void {
    this.responses.push(response);
    sent?.();
  }

  end(): void {
    this.emit('close');
  }
}
