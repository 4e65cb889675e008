/** The place in etcd's documentation that states what a finding violates. */
import type { Category, Finding } from '../../models/check';

type Guarantee = readonly [title: string, path: string];

const DOCS_URL = 'https://etcd.io/docs/v3.6';
const API = 'learning/api_guarantees/';
const serializability: Guarantee = ['strict serializability', `${API}#strict-serializability`];
const revisions: Guarantee = ['revisions', `${API}#revision`];
const responses: Guarantee = ['the requests and responses of the API', 'learning/api/'];

const byCategory: Readonly<Record<Category, Guarantee | undefined>> = {
  data: ['durability', `${API}#durability`],
  outage: ['availability while a majority runs', 'op-guide/failures/'],
  reads: ['linearizability', `${API}#linearizability`],
  access: ['role-based access control', 'op-guide/authentication/rbac/#working-with-roles'],
  locks: ['leases', `${API}#lease-apis`],
  events: ['watches', `${API}#watch-apis`],
  resources: undefined,
  other: undefined,
  api: responses,
};

/** The kinds of finding that have a more exact page than their category. The first match counts. */
const byKind: readonly (readonly [RegExp, Guarantee])[] = [
  [/^(?:diverged|doubled|unordered)$/, serializability],
  [/^(?:phantom|torn)$/, ['atomicity', `${API}#atomicity`]],
  [/^(?:revision|wrongRevisions|counting|headers|renumbered)/, revisions],
  [/^regress$/, byCategory.events!],
  [/^(?:recovered|forced|restored)-/, ['disaster recovery', 'op-guide/recovery/']],
  [
    /^(?:learner-|member-(?:added|lists)|wrong-members|stored-peer)/,
    ['runtime reconfiguration', 'op-guide/runtime-configuration/'],
  ],
  [
    /\b(?:locks?|locked|elected)\b/,
    ['locks and elections', 'dev-guide/api_concurrency_reference_v3/'],
  ],
  [/^wrongly-denied$/, byCategory.access!],
  [/^compactionIgnored$|writes-without-space|no-space/, ['maintenance', 'op-guide/maintenance/']],
];

export function guaranteeOf({
  kind,
  category,
}: Finding): { title: string; url: string } | undefined {
  const guarantee = byKind.find(([pattern]) => pattern.test(kind))?.[1] ?? byCategory[category];
  return guarantee && { title: guarantee[0], url: `${DOCS_URL}/${guarantee[1]}` };
}
