/** The known defects of kine, as part of the list in `upstreamIssues.ts`. */
import type { UpstreamIssue } from './upstreamIssue';

export const kineIssues: readonly UpstreamIssue[] = [
  {
    id: 'k3s-io/kine#731',
    title: 'Progress notifications overtake events',
    checks: ['kubernetes-progress', { check: 'watch-bookmarkable', kinds: ['progress'] }],
    trigger: 'client',
    isSentByKubernetes: true,
  },
  {
    id: 'k3s-io/kine#676',
    title: 'On PostgreSQL, a list response omits an object that was already written',
    checks: ['kubernetes-durable', { check: 'kubernetes-pages', isAmbiguous: true }],
    deployment: { name: /postgres/i },
    trigger: 'client',
    isSentByKubernetes: true,
  },
  {
    id: 'k3s-io/kine#754',
    title: 'Watch events are delayed after many create requests are rejected',
    checks: ['events-after-refused-creations'],
    trigger: 'client',
    isSentByKubernetes: true,
  },
];
