/** How the records of a trace encode the call of a client and its outcome as numbers. */
import { allNamesOf } from '../../reference/bytes/allNamesOf';
import type { RecordedCompletion } from '../../history';
import type { SimRequest } from '../plan/operations';

/** The id of a call that is not in the history. */
export const UNRECORDED = -1;

/** Stands for the key of a request that has none, or several. */
export const NO_KEY = -1;

/** The operation kinds. Trace records store a kind as its index in this list. */
export const operationKinds = allNamesOf<SimRequest['f']>()([
  'range',
  'put',
  'delete',
  'txn',
  'compact',
  'leaseGrant',
  'leaseRevoke',
  'leaseKeepAlive',
  'leaseTimeToLive',
]);
export const outcomeNames = allNamesOf<RecordedCompletion['type']>()(['ok', 'fail', 'info']);
