/** The data that makes responses large, and gives snapshots and a leader's state their size. */
import { KIB } from '../../../../src/base/helpers/sizes';
import { inParallel, unlessUnsupported } from '../../../stage';
import { base64 } from '../../sampleCalls/samples';
import type { Variant } from './calls';
import type { Port } from './port';
import { guarded } from './sequences';
import type { Call } from '../../sampleCalls/allCalls';

/** A large response has the small keys, and exceeds the first window of HTTP/2. */
const folders = {
  small: { prefix: '}/small', keyCount: 128, valueBytes: KIB },
  large: { prefix: '}/large', keyCount: 32, valueBytes: 128 * KIB },
};
const LARGE_RESPONSE_BYTES = 64 * KIB;
const WRITERS = 8;
/** A leader keeps the time of each lease, which it must forget when its term ends. */
const LEASE_COUNT = 500;
const LEASE_SECONDS = 7_200;

export async function writeBallast(port: Port): Promise<void> {
  for (const { prefix, keyCount, valueBytes } of Object.values(folders)) {
    const value = base64('x'.repeat(valueBytes));
    await inParallel(keyCount, WRITERS, (i) =>
      guarded(port, base64(`${prefix}/${i}`), 0n, { value }),
    );
  }
  const grant = () => port.ask('LeaseGrant', { TTL: LEASE_SECONDS });
  await inParallel(LEASE_COUNT, WRITERS, grant).catch(unlessUnsupported);
}

/** Points the reads of each variant at the ballast, and keeps those that then return most of it. */
export async function largeVariantsOf(
  variants: readonly Variant[],
  port: Port,
): Promise<readonly Variant[]> {
  const all: Variant[] = [];
  for (const variant of variants.filter(({ rejection, hasNewName }) => !rejection && !hasNewName)) {
    const forms: Call[] = [];
    for (const form of variant.forms.flatMap(atBallast)) {
      const { messages } = await port.call(form.rpc.name, form.request);
      if (bytesIn(messages) >= LARGE_RESPONSE_BYTES) forms.push(form);
    }
    if (forms.length > 0) all.push({ ...variant, forms, isLarge: true });
  }
  return all;
}

function atBallast(form: Call): Call | [] {
  const rangeOf = (key: string, end: string): string =>
    JSON.stringify({ key: base64(key), range_end: base64(end) }).slice(1, -1);
  const { prefix } = folders.small;
  const text = JSON.stringify(form.request);
  const moved = text.replaceAll(rangeOf('a', 'c'), rangeOf(`${prefix}/`, `${prefix}0`));
  // A placeholder names a revision from before the ballast.
  const isPossible = form.isRead && !form.staysOpen && moved !== text && !/<\w+>/.test(text);
  return isPossible ? { ...form, request: JSON.parse(moved) as Call['request'] } : [];
}

function bytesIn(message: unknown): number {
  if (ArrayBuffer.isView(message)) return message.byteLength;
  const fields = typeof message === 'object' && message !== null ? Object.values(message) : [];
  return fields.reduce((total: number, field) => total + bytesIn(field), 0);
}
