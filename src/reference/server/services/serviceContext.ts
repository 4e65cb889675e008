/** The context shared by all services: the backend and the request limits. */
import type { Backend } from './backend';
import type { ResponseBufferPool } from './rangeWriter';
import type { HeaderWriter } from './wireWriter';

export interface ServiceLimits {
  /** Largest request that may be proposed. */
  readonly requestBytesMax: number;
  /** Maximum operations, or comparisons, in one transaction. */
  readonly txnOpsMax: number;
}

export interface ServiceContext {
  readonly backend: Backend;
  readonly limits: ServiceLimits;
  /** The cost of new password hashes. */
  readonly hashCost: number;
  readonly headers: HeaderWriter;
  readonly bufferPool: ResponseBufferPool;
  /** Called for unexpected errors, which are bugs in this program. */
  readonly onDefect: (error: unknown) => void;
}
