/** Names and summarizes a message of any library, so that a trace shows its term and indexes. */

/** Fields with these words come first, because a trace cuts a long line. */
const RAFT_FIELD = /term|index|idx|commit|log|entr|success|grant|reject/i;
const DEPTH_MAX = 3;
const STRING_LENGTH_MAX = 60;

interface Field {
  readonly text: string;
  readonly rank: number;
}

function fieldsOf(value: unknown, path: readonly string[]): readonly Field[] {
  const name = path.slice(-2).join('.');
  const rank = RAFT_FIELD.test(path.at(-1) ?? '') ? path.length : DEPTH_MAX + path.length;
  if (Array.isArray(value) && path.length > 0) return [{ text: `${name}[${value.length}]`, rank }];
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean')
    return [{ text: `${name}=${value}`, rank }];
  if (typeof value === 'string') {
    const isShown = name !== 'type' && value !== '' && value.length <= STRING_LENGTH_MAX;
    return isShown ? [{ text: `${name}=${JSON.stringify(value)}`, rank }] : [];
  }
  if (!isRecord(value) || path.length === DEPTH_MAX) return [];
  return Object.entries(value).flatMap(([key, child]) => fieldsOf(child, [...path, key]));
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}

/** Returns a text such as `(term=2 prevIndex=4 entries[3])`, where 3 is the length of a list. */
export function summaryOf(message: unknown): string | undefined {
  const fields = isRecord(message) ? fieldsOf(message, []) : [];
  const texts = fields.toSorted((left, right) => left.rank - right.rank).map(({ text }) => text);
  return texts.length === 0 ? undefined : `(${texts.join(' ')})`;
}

export function typeOf(message: unknown): string | undefined {
  const type = isRecord(message) ? message['type'] : undefined;
  return typeof type === 'string' ? type : undefined;
}

/** Returns the label of what a member sends, which is either a label or the message itself. */
export function labelOf(message: unknown): string {
  if (!isRecord(message)) return String(message);
  const { type } = message;
  return typeof type === 'number' ? `type ${type}` : (typeOf(message) ?? 'message');
}
