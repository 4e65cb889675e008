/** Finds the requests of a script that decide what the correct response to another one is. */
import { covers, type Operation } from '../../src/history';

const READS =
  /^(?:range|watch|leaseTimeToLive|leaseLeases)|(?:List|Get|Status|HashKV|Authenticate)$/;
/** A read of a large range depends on too many writes to list, so only the newest are kept. */
const KEYS_MAX = 8;

/** Returns the values of all fields with this name, at any depth. */
function valuesOf(name: string, data: unknown): readonly unknown[] {
  if (typeof data !== 'object' || data === null) return [];
  return Object.entries(data).flatMap(([key, value]: [string, unknown]) =>
    key === name ? [value] : valuesOf(name, value),
  );
}

/**
 * Returns the last write of each key that a request covers, the writes whose revisions it names or
 * returned, the last request of each kind for its leases, and every administrative change.
 */
export function dependenciesOf(
  offending: Operation | undefined,
  operations: readonly Operation[],
): ReadonlySet<Operation> {
  if (offending === undefined) return new Set();
  const { f, key, input } = offending;
  const { end = '' } = Object(input) as { readonly end?: string };
  const [keys, leases] = [valuesOf('key', offending), valuesOf('lease', offending).map(String)];
  const revisions = [...valuesOf('mod', offending), ...valuesOf('revision', input)];
  const isCovered = (one: unknown): boolean =>
    keys.includes(one) || (key !== undefined && covers({ key, end }, String(one)));
  const latest = new Map<string, Operation>();
  const writes = new Map<unknown, Operation>();
  for (const one of operations.toReversed()) {
    const isInTime = f === 'watch' || one.call < offending.return;
    if (one === offending || one.outcome !== 'ok' || READS.test(one.f) || !isInTime) continue;
    for (const written of valuesOf('key', one).filter(isCovered))
      if (!writes.has(written) && writes.size < KEYS_MAX) writes.set(written, one);
    const subjects = [
      ...valuesOf('lease', one)
        .map(String)
        .filter((id) => id !== '0' && leases.includes(id)),
      ...revisions.filter((revision) => revision === one.rev).map(String),
      ...(one.f === 'compact' ? [''] : []),
      ...(/^(?:Auth|Cluster|Maintenance)\./.test(one.f) ? [JSON.stringify(one.input)] : []),
    ];
    for (const name of subjects.map((subject) => `${one.f} ${subject}`))
      if (!latest.has(name)) latest.set(name, one);
  }
  return new Set([...latest.values(), ...writes.values()]);
}
