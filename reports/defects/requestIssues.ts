/** The upstream issues that one request for keys can show. */
import { overlapTraits } from './generatedSymptoms';
import type { Symptom, UpstreamIssue } from './upstreamIssue';

/** A crash during the random request test. Only its panic can identify the issue. */
export const requestCrash: Symptom = { check: 'requests-alive', kinds: [] };

/** A wrong response that has the same name in each search which can find it. */
const inRequests = (trait: string): readonly Symptom[] =>
  ['requests', 'requests-agreement', 'generated-cases'].map((check) => ({
    check,
    traits: [trait],
  }));

export const requestIssues: readonly UpstreamIssue[] = [
  {
    id: 'etcd-io/etcd#22376',
    title: 'A compaction loses a key that one transaction deleted and put, and a read then crashes',
    category: 'data',
    checks: [requestCrash],
    panics: [
      {
        reason: /range failed to find revision pair/,
        isShared: true,
        traits: [...overlapTraits, 'compact'],
      },
    ],
    damagesData: true,
    trigger: 'client',
    isSentByKubernetes: false,
    introducedIn: ['3.4.34', '3.5.16'],
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#22445',
    title: 'A transaction may delete an open-ended range and put a key in it, which can crash',
    checks: [requestCrash, ...inRequests('key written twice with an open-ended delete')],
    panics: [
      { reason: /unexpected error during txn: etcdserver: key not found/ },
      {
        reason: /unexpected error during txn(?: with writes|$)/,
        isShared: true,
        traits: overlapTraits,
      },
      { reason: /index out of range \[0\] with length 0/, function: /^txn\.put$/ },
    ],
    crashTriggers: ['ignoreValue', 'ignoreLease'].map((option) => [
      ...overlapTraits,
      `txn: put with ${option}`,
    ]),
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#16380',
    title: 'Nested transactions can put a key and then delete it in one revision',
    checks: inRequests('key written twice with a nested delete'),
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd:limit-before-sort',
    formerId: 'etcd-io/etcd#13871',
    title: 'A range with a sort target and no sort order is limited before it is sorted',
    checks: inRequests('limit without a sort order'),
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#13871',
    title: 'A read at a negative revision is rejected as compacted inside a transaction',
    checks: [
      { check: 'behaviours', signature: 'api:transactions-a-negative-revision-means-the-newest' },
    ],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: [],
  },
  {
    id: 'etcd-io/etcd#13554',
    title: 'A range request with an invalid sort target crashes a member',
    checks: [requestCrash],
    panics: [{ reason: /nil pointer/, function: /^etcdserver\.\(\*applierV3backend\)\.Range$/ }],
    trigger: 'client',
    isSentByKubernetes: false,
    fixedIn: ['3.6.0'],
  },
];
