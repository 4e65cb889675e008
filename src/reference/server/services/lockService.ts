/**
 * The Lock service: the oldest key under a name holds the lock, and is attached to a lease. The key
 * exists only while the lock is held, so comparing its create revision fences a transaction.
 */
import type { UntypedServiceImplementation } from '@grpc/grpc-js';
import type { LockRequest, LockResponse, UnlockRequest, UnlockResponse } from '../../../api';
import { kvErrors } from '../../kv/kvErrors';
import { checkDeleteRange } from '../../kv/validate';
import { toKey } from './fromWire';
import { headerAt, unaryHandler } from './handler';
import type { ServiceContext } from './serviceContext';
import type { KeyQueue } from './keyQueue';
import { proposeCommand } from './proposing';
import type { Caller, WaitingCalls } from './waitingCalls';

const noValue = new Uint8Array(0);

export function lockHandlers(
  context: ServiceContext,
  queue: KeyQueue,
  waiting: WaitingCalls,
): UntypedServiceImplementation {
  return {
    lock: waiting.unary(async (request: LockRequest, caller: Caller): Promise<LockResponse> => {
      const entry = await queue.enter(toKey(request.name), request.lease, noValue, caller);
      const revision = await queue.untilFirst(entry, caller, kvErrors.lockLost);
      return { header: headerAt(context, revision), key: Buffer.from(entry.key, 'latin1') };
    }),
    unlock: unaryHandler(context, async ({ key }: UnlockRequest, login) => {
      const request = { key: toKey(key), rangeEnd: '', prevKv: false };
      checkDeleteRange(request);
      const command = { kind: 'deleteRange', request } as const;
      const { revision } = await proposeCommand(context, command, 0, login);
      return { header: headerAt(context, revision) } satisfies UnlockResponse;
    }),
  };
}
