/** Tests which upstream issue a finding gets if the deadline ended the run before its shrinking. */
import { findingKinds } from '../../../models';
import { candidateIssues, upstreamOf } from '../../../reports/defects/upstream';
import { op } from '../../../src/history';
import { kinds } from '../format/kinds';
import type { Step } from '../format/plan';
import { access } from '../draw/requests';
import type { Symptom } from '../format/symptoms';
import { failureOfCrash, type Failure } from '../execute/failure';
import type { Defect } from '../triage/defects';
import { findingOfDefect } from './results';
import { featuresOfStep } from '../format/features';

function issuesOf(version: string, steps: readonly Step[], failure: Failure): readonly string[] {
  const plan = { cluster: { members: 1 }, steps };
  const used = new Set(steps.flatMap(featuresOfStep));
  const defect = { plan, failure, used, replays: { runs: 0, failures: 0 } } as unknown as Defect;
  const candidates = candidateIssues('generated-cases', findingOfDefect(defect));
  const upstream = upstreamOf(candidates, { name: 'etcd', version, memberCount: 3 });
  if (upstream === undefined) return [];
  expect(upstream.isAmbiguous).toBe(true);
  return [upstream.id, ...(upstream.alternatives ?? [])].map((id) => id.replace(/^.*#/, ''));
}

const put = op.put('a', '1');
const rewrite = op.txn({ success: [op.delete('a', { end: '\0' }), put] });
const compact: Step = { f: 'compact', value: { revision: -1 } };
const scan: Step = { f: 'scan', value: { times: 100 } };

it.each<[string, string, readonly Step[], readonly string[]]>([
  ['3.7.5', 'range failed to find revision pair', [put, rewrite, compact], ['22376']],
  ['3.7.5', 'range failed to find revision pair', [put, compact], []],
  ['3.5.0', 'panic: unexpected error during txn', [put, rewrite], ['22445']],
  ['3.5.0', 'panic: unexpected error during txn', [put, scan], ['14110']],
  ['3.5.0', 'panic: unexpected error during txn', [put], []],
])(
  'a shared panic suggests only issues whose requests were sent: %s, %s',
  (version, reason, steps, ids) => {
    const failure = failureOfCrash({ process: 'm1', exit: 'exit code 2', reason });
    expect(issuesOf(version, steps, failure)).toEqual(ids);
  },
);

it('a key that is missing after its rewrite, a compaction and a restart suggests #22376', () => {
  const failure = {
    kind: findingKinds.missing,
    symptom: 'missing-writes' as const,
    actual: '',
    expected: '',
  };
  expect(issuesOf('3.7.5', [put, rewrite, compact, { f: 'kill' }], failure)).toEqual(['22376']);
  expect(issuesOf('3.7.5', [put, compact, { f: 'kill' }], failure)).toEqual([]);
});

describe('a request that was served in spite of permissions', () => {
  const nested = op.txn({ success: [op.txn({ success: [put] })] });
  const withPrevKv = op.txn({ success: [op.put('a', '1', { prevKv: true })] });
  const replacing = (role: string): readonly Step[] =>
    (['read', 'write'] as const).map((to) =>
      access({
        change: 'grantPermission',
        role,
        permission: { access: to, key: 'a', rangeEnd: '' },
      }),
    );

  it.each<[string, readonly Step[], Step, readonly string[]]>([
    ['3.5.0', [nested], withPrevKv, ['GHSA-x35m-3gp4-4fh5']],
    ['3.5.0', [withPrevKv], nested, ['GHSA-rfx7-8w68-q57q']],
    ['3.7.5', replacing('u1'), withPrevKv, ['21845']],
    ['3.7.5', replacing('u2'), withPrevKv, []],
    ['3.7.5', replacing('u1'), compact, []],
  ])('is matched by its own options and roles: case %#', (version, before, request, ids) => {
    const step = { ...request, user: 'u1' };
    const symptom = `ignored-permissions:${step.f}` as Symptom;
    const failure = { kind: kinds.unauthorized, symptom, actual: '', expected: '', step };
    expect(issuesOf(version, [...before, step], { ...failure, ignored: 'permissions' })).toEqual(
      ids,
    );
  });
});
