/** The rows of the conformance table of each profile, in display order. */
import type { Category } from '../../../models/check';
import type { ProfileName } from '../../stage/workloads/profile';
import { eventProbes } from './eventProbes';
import { followerProbes } from './followerProbes';
import { keyProbes, objectKeyProbes } from './keyProbes';
import { compactionProbes, listProbes, objectProbes } from './kubernetesProbes';
import { informerProbes } from './kubernetesWatchProbes';
import { kvProbes } from './kvProbes';
import { leaseProbes } from './leaseProbes';
import { maintenanceProbes } from './maintenanceProbes';
import { memberProbes } from './memberProbes';
import { orderProbes } from './orderProbes';
import type { Probe, Probes } from './probe';
import { probeIds } from './probeIds';
import { streamProbes } from './streamProbes';
import { txnProbes } from './txnProbes';
import { userProbes } from './userProbes';
import { watchProbes } from './watchProbes';

export interface Row extends Probe {
  readonly area: string;
  /** The stable id. */
  readonly what: string;
  readonly title: string;
  readonly category: Category;
}

type Area = readonly [name: string, probes: Probes, category?: Category];

/** Kubernetes relies on each of its rows, so a wrong one is more than a difference of the API. */
const areas: Readonly<Record<ProfileName, readonly Area[]>> = {
  etcd: [
    ['keys and values', kvProbes],
    ['transactions', txnProbes],
    ['watches', { ...watchProbes, ...eventProbes }],
    ['leases', leaseProbes],
    ['members, maintenance, users', { ...memberProbes, ...maintenanceProbes, ...userProbes }],
    ['awkward keys', keyProbes, 'reads'],
    ['order', orderProbes, 'events'],
    ['followers', followerProbes, 'reads'],
  ],
  kubernetes: [
    ['objects', objectProbes, 'reads'],
    ['lists', { ...listProbes, ...streamProbes }, 'reads'],
    ['watches', informerProbes, 'events'],
    ['compaction and status', compactionProbes],
    ['awkward keys', objectKeyProbes, 'reads'],
    ['order', orderProbes, 'events'],
    ['followers', followerProbes, 'reads'],
  ],
};

export function rowsOf(profile: ProfileName): readonly Row[] {
  return areas[profile].flatMap(([area, probes, category = 'api']) =>
    Object.entries(probes).map(([title, probe]) => {
      return { category, ...probe, area, title, what: probeIds[title] ?? title };
    }),
  );
}

/** Returns the row with this id or title, or else all rows whose area or title contains it. */
export function rowsNamed(profile: ProfileName, name: string): readonly Row[] {
  const rows = rowsOf(profile);
  const labelOf = ({ area, title }: Row): string => `${area}: ${title}`;
  const exact = rows.filter((row) => [row.what, row.title, labelOf(row)].includes(name));
  if (exact.length > 0 || name.trim() === '') return exact;
  return rows.filter((row) => labelOf(row).toLowerCase().includes(name.toLowerCase()));
}
