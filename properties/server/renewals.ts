/** A LeaseKeepAlive stream responds in order, even for unknown leases, until a renewal fails. */
import { EventEmitter } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import fc from 'fast-check';
import type { LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '../../src/api';
import { toGrpcStatus } from '../../src/reference/server/errors';
import { NotServed } from '../../src/reference/member/notServed';
import { leaseHandlers } from '../../src/reference/server/services/leaseService';
import { SoloBackend } from '../../src/reference/server/services/testing/soloBackend';
import { assertSame } from '../checks/assertions';
import { propertyCheck } from '../checks/check';
import { settlePromises } from '../checks/settle';
import { contextOf } from './unaryCalls';

const claim = {
  check: 'renewals',
  sentence: 'Lease renewals get responses in order, and the first failure ends the stream.',
};
const RUNS = 5;
const TTL_SECONDS = 60;
const grantedIds: readonly bigint[] = [1n, 2n];

const inputs = fc.record({
  ids: fc.array(fc.constantFrom(...grantedIds, 3n), { maxLength: 6 }),
  /** Number of renewals that succeed before the member starts to fail them. */
  served: fc.nat(8),
});

export const checkRenewals = propertyCheck(claim, inputs, run, RUNS);

function run({ ids, served }: { readonly ids: readonly bigint[]; readonly served: number }): void {
  const backend = new SoloBackend();
  for (const id of grantedIds) {
    void backend.propose({ kind: 'leaseGrant', id, ttlSeconds: TTL_SECONDS });
  }
  const failure = new NotServed('timeout', true, 'no answer');
  const call = new RenewalCall(ids, (position) => {
    backend.injectedError = position < served ? undefined : failure;
  });
  const { leaseKeepAlive } = leaseHandlers(contextOf(backend, () => Infinity));
  (leaseKeepAlive as unknown as (call: RenewalCall) => void)(call);
  settlePromises();
  const responses = ids.slice(0, served).map((id) => {
    return `${id}: ${grantedIds.includes(id) ? TTL_SECONDS : 0}`;
  });
  const end = ids.length > served ? toGrpcStatus(failure).details : 'end';
  assertSame('the keep-alive stream', call.transcript, [...responses, end]);
}

class RenewalCall extends EventEmitter {
  readonly metadata = new Metadata();
  /** The responses, followed by how the stream ended. */
  readonly transcript: string[] = [];

  constructor(
    private readonly ids: readonly bigint[],
    private readonly onRead: (position: number) => void,
  ) {
    super();
    this.on('error', ({ details }: { readonly details: string }) => this.transcript.push(details));
  }

  *iterator(): Iterable<LeaseKeepAliveRequest> {
    for (const [position, ID] of this.ids.entries()) {
      this.onRead(position);
      yield { ID };
    }
  }

  write({ ID, TTL }: LeaseKeepAliveResponse): void {
    this.transcript.push(`${ID}: ${TTL}`);
  }

  end(): void {
    this.transcript.push('end');
  }
}
