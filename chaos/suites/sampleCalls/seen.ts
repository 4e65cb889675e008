/** What a client has observed of one call. */

/** What was observed, by field. A field that is absent was not set. */
export type Seen = Readonly<Record<string, string>>;

/** The values of the field `outcome`. */
export type CallOutcome =
  | 'served'
  | 'denied'
  | 'rejected'
  | 'unsupported'
  | 'no response'
  | 'crash';
