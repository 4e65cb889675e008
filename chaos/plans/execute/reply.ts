/** The outcome of a request, sorted by what it proves. */
import type { FailureCode } from '../../../src/etcd/client';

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
