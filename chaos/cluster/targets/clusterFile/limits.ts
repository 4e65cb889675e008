/** Limits the whole of a cluster file, since aliases, placeholders and counts multiply. */
import { sum } from '../../../../src/base/helpers/lists';
import { type ClusterDocument, type RunningDocument } from './document';
import { ClusterFileError } from './fieldReader';

/** docs/reference/cluster-files.md lists these limits. */
export const clusterLimits = {
  'levels of nesting': 20,
  values: 5_000,
  characters: 262_144,
  placeholders: 1_000,
  processes: 50,
  'additional ports': 20,
  'characters in "cluster"': 1_000,
};

type Amounts = Readonly<Partial<Record<keyof typeof clusterLimits, number>>>;

function assertWithinLimits(subject: string, amounts: Amounts): void {
  for (const [name, limit] of Object.entries(clusterLimits)) {
    const amount = amounts[name as keyof Amounts] ?? 0;
    if (amount > limit)
      throw new ClusterFileError(`${subject} ${amount} ${name}; the limit is ${limit}`);
  }
}

/** Measures the content level by level, since an alias may refer to a value that contains it. */
export function assertContentFits(file: string, content: unknown): void {
  const amounts = { 'levels of nesting': 0, values: 0, characters: 0, placeholders: 0 };
  for (let level = [content]; level.length > 0; amounts['levels of nesting']++) {
    const text = level.filter((value) => typeof value === 'string').join('');
    amounts.values += level.length;
    amounts.characters += text.length;
    amounts.placeholders += text.match(/\{[A-Za-z]/g)?.length ?? 0;
    assertWithinLimits(`${file}: the expanded file has at least`, amounts);
    level = level.flatMap((value): unknown[] =>
      typeof value === 'object' && value !== null ? Object.values(value) : [],
    );
  }
}

export function assertClusterFits(file: string, document: ClusterDocument | RunningDocument): void {
  const subject = `${file}: the cluster has`;
  if ('urls' in document) return assertWithinLimits(subject, { processes: document.urls.length });
  const { members, helpers, companions, ports = [], cluster = '' } = document;
  assertWithinLimits(subject, {
    processes: members + sum(Object.values(helpers).map(({ count }) => count)) + companions.length,
    'additional ports': ports.length,
    'characters in "cluster"': cluster.length,
  });
}
