/**
 * Admits or blocks each request to a live cluster. The client consults the gate in a single place,
 * so no workload, scenario or check can bypass it. Implementations define what is allowed.
 */

/** The request to send, or the reason why it is blocked. */
export type Admission<Request> =
  | { readonly request: Request; readonly refusal?: undefined }
  | { readonly refusal: string };

export interface RequestGate {
  /** Admits or blocks a request. `path` is the gRPC method, e.g. `/etcdserverpb.KV/Put`. */
  admit<Request>(path: string, request: Request): Admission<Request>;
  /** Resolves when the rate limit allows the next request. */
  turn(): Promise<void>;
  /** Called for each request that succeeded. */
  answered(path: string, request: unknown, response: unknown): void;
}

/** Describes the failure of a request that a `RequestGate` blocked. */
export function blocked(refusal: string) {
  return { code: 'permissionDenied', error: `not sent: ${refusal}`, reason: 'blocked' } as const;
}
