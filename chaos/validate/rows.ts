/** The rows of the conformance table of each profile, in display order. */
import type { Category } from '../../models/check';
import type { ProfileName } from '../workloads/profile';
import { eventProbes } from './eventProbes';
import { compactionProbes, listProbes, objectProbes } from './kubernetesProbes';
import { informerProbes } from './kubernetesWatchProbes';
import { kvProbes } from './kvProbes';
import { leaseProbes } from './leaseProbes';
import { maintenanceProbes } from './maintenanceProbes';
import { memberProbes } from './memberProbes';
import type { Probe, Probes } from './probe';
import { probeIds } from './probeIds';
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
  ],
  kubernetes: [
    ['objects', objectProbes, 'reads'],
    ['lists', listProbes, 'reads'],
    ['watches', informerProbes, 'events'],
    ['compaction and status', compactionProbes],
  ],
};

export function rowsOf(profile: ProfileName): readonly Row[] {
  return areas[profile].flatMap(([area, probes, category = 'api']) =>
    Object.entries(probes).map(([title, probe]) => {
      return { category, ...probe, area, title, what: probeIds[title] ?? title };
    }),
  );
}
