/** The data on which calls are recorded, and the values that requests take from it. */

/** kine takes the id of a lease for its TTL, so both are the same number. */
export const leases = { own: 3_600, foreign: 7_200, missing: 9_000 };
const LEADER_KEY = `e/${leases.own.toString(16)}`;
/** The keys in the order of their writes. Each way to sort them gives another order. */
export const writes: readonly (readonly [key: string, value: string, lease?: number])[] = [
  [LEADER_KEY, 'leader', leases.own],
  ['x', 'forbidden', leases.foreign],
  ['b', '3'],
  ['a', '0'],
  ['ab', '1'],
  ['a', '2'],
];
export const PASSWORD = 'of this record alone';

/** The values that only a running cluster knows. A request has their names until it is sent. */
export type Placeholder =
  `<${'first' | 'past' | 'current' | 'future' | 'leader' | 'spare' | 'url'}>`;

export type Value = string | number | boolean;
const revisions = ['<past>', '<current>', '<future>'] satisfies Placeholder[];

/**
 * The meaningful values of the fields that match, as `Message.field`. The first is that of the
 * ordinary request, which omits it if it is undefined. Any other field gets values by its type.
 */
const samples: readonly (readonly [RegExp, ...(Value | undefined)[]])[] = [
  [/^(LeaderKey|UnlockRequest)\.key/, LEADER_KEY, 'x'],
  [/^Leader\w+\.name/, 'e', 'x'],
  [/^LeaderKey\.rev/, '<first>'],
  [/^(Lock|Campaign)Request\.name/, 'free', 'x'],
  [/^(Lock|Campaign|Leader)\w+\.lease/, leases.own, leases.foreign, leases.missing],
  [/\.key$/, 'a', 'missing', LEADER_KEY, 'x'],
  [/^Compare\.range_end/, undefined, 'c', 'z'],
  [/\.range_end/, 'c', 'z', 'a', 'A'],
  [/\.value/, '2'],
  [/\.lease/, undefined, leases.own, leases.foreign, leases.missing],
  [/^LeaseGrantRequest\./, leases.missing, leases.own],
  [/^Lease\w+\.ID/, leases.own, leases.foreign, leases.missing],
  [/^(Compaction|WatchCreate)Request\.\w*revision/, ...revisions],
  [/^Compare\.\w+revision/, '<current>'],
  [/\.revision/, undefined, ...revisions],
  [/_revision/, undefined, '<past>'],
  [/\.(limit|watch_id)/, undefined, 2],
  [/^Compare\.version/, 2],
  [/^Member\w+\.ID/, '<spare>'],
  [/\.(memberID|targetID)/, '<leader>', '<spare>'],
  [/\.peerURLs/, '<url>'],
  [/\.isLearner/, true],
  [/\.alarm$/, 'NOSPACE'],
  [/^DowngradeRequest\.version/, '3.0.0'],
  [/AddRequest\.name/, 'new', 'old'],
  [/(Get|Authenticate)Request\.(name|role)/, 'old', 'missing', 'reader', 'root'],
  [/GrantRoleRequest\.role/, 'reader', 'missing', 'root'],
  [/\.(name|user|role)$/, 'old', 'missing'],
  [/\.password/, PASSWORD, 'wrong'],
];

export function samplesOf(field: string): readonly (Value | undefined)[] {
  const [, ...values] = samples.find(([pattern]) => pattern.test(field)) ?? [];
  return values;
}

export function base64(text: string): string {
  return Buffer.from(text, 'latin1').toString('base64');
}
