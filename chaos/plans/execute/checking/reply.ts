/** The outcome of a request, sorted by what it proves. */
import {
  denials,
  isUnsupported,
  type Failure,
  type FailureCode,
} from '../../../../src/etcd/client';
import { isNotLeader } from '../../../../src/etcd/client/leaderRoute';
import { hasResponse } from '../../../stage';

export type Reply<T = object> =
  | { readonly type: 'served'; readonly value: T; readonly revision: number }
  /** `isCertain` is false for an error that etcd's client would not recognize. */
  | { type: 'rejected'; error: string; code?: FailureCode; isDenial: boolean; isCertain: boolean }
  /** The store is out of space. The write may have taken effect, but cannot do so later. */
  | { readonly type: 'full'; readonly error: string }
  /** The request may take effect at any time. */
  | { readonly type: 'lost'; readonly error: string; readonly isUnsupported?: boolean }
  /** The request had no effect, for a reason that says nothing about it. */
  | { type: 'void'; error: string; isUnsupported?: boolean; isTokenRejected?: boolean };

export const isAnswer = ({ type }: Reply): boolean => type !== 'lost' && type !== 'void';

export function replyOf(failure: Failure): Reply<never> {
  const { type, code, error, reason } = failure;
  if (reason === 'noSpace') return { type: 'full', error };
  if (reason === 'tooManyRequests' || reason === 'isLearner' || reason === 'blocked')
    return { type: 'void', error };
  if (isUnsupported(failure)) return { type: 'void', error, isUnsupported: true };
  // Our own client drops a response that is too large for it.
  if (type === 'info' && code === 'resourceExhausted')
    return { type: 'lost', error, isUnsupported: true };
  // No member leads during an election, which says nothing about the request.
  if (!hasResponse(failure) || isNotLeader(failure))
    return { type: type === 'fail' ? 'void' : 'lost', error };
  const isDenial = denials.has(reason) || reason === 'staleToken';
  const isCertain = type === 'fail' || isDenial || code === 'dataLoss';
  return { type: 'rejected', error, code, isDenial, isCertain };
}
