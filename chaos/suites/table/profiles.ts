/** The rows of the conformance table of each profile, in display order. */
import type { Category } from '../../../models/check';
import type { ProfileName } from '../../stage/workloads/profile';
import { rangeBoundaryRows, revisionBoundaryRows, watchBoundaryRows } from './rows/boundaryRows';
import { claimRows, compactionClaimRows } from './rows/claimRows';
import { eventRows } from './rows/eventRows';
import { followerRows } from './rows/followerRows';
import { keyRows, objectKeyRows } from './rows/keyRows';
import { compactionRows, listRows, objectRows } from './rows/kubernetesRows';
import { informerRows } from './rows/kubernetesWatchRows';
import { kvRows } from './rows/kvRows';
import { leaseRows } from './rows/leaseRows';
import { maintenanceRows } from './rows/maintenanceRows';
import { memberRows } from './rows/memberRows';
import { orderRows } from './rows/orderRows';
import { periodicRows } from './rows/progressRows';
import { allWith, type RowDefinition, type RowDefinitions } from './rowDefinition';
import { rowIds } from './rowIds';
import { streamRows } from './rows/streamRows';
import { txnRows } from './rows/txnRows';
import { userRows } from './rows/userRows';
import { watchRows } from './rows/watchRows';

export interface Row extends RowDefinition {
  readonly area: string;
  /** The stable id. */
  readonly what: string;
  readonly title: string;
  readonly category: Category;
}

type Area = readonly [name: string, rows: RowDefinitions, category?: Category];

function recent(...groups: readonly RowDefinitions[]): RowDefinitions {
  return allWith({ isRecent: true }, Object.fromEntries(groups.flatMap(Object.entries)));
}

/** Kubernetes relies on each of its rows, so a wrong one is more than a difference of the API. */
const areas: Readonly<Record<ProfileName, readonly Area[]>> = {
  etcd: [
    ['keys and values', kvRows],
    ['transactions', txnRows],
    ['watches', { ...watchRows, ...periodicRows, ...eventRows }],
    ['leases', leaseRows],
    ['members, maintenance, users', { ...memberRows, ...maintenanceRows, ...userRows }],
    ['awkward keys', keyRows, 'reads'],
    ['boundaries', recent(revisionBoundaryRows, rangeBoundaryRows, watchBoundaryRows), 'reads'],
    ['order', { ...orderRows, ...recent(claimRows) }, 'events'],
    ['followers', followerRows, 'reads'],
  ],
  kubernetes: [
    ['objects', objectRows, 'reads'],
    ['lists', { ...listRows, ...recent(revisionBoundaryRows), ...streamRows }, 'reads'],
    ['watches', informerRows, 'events'],
    ['compaction and status', { ...compactionRows, ...recent(compactionClaimRows) }],
    ['awkward keys', objectKeyRows, 'reads'],
    ['order', orderRows, 'events'],
    ['followers', followerRows, 'reads'],
  ],
};

export function rowsOf(profile: ProfileName): readonly Row[] {
  return areas[profile].flatMap(([area, rows, category = 'api']) =>
    Object.entries(rows).map(([title, row]) => {
      return { category, ...row, area, title, what: rowIds[title] ?? title };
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
