import { findingKinds, findingOf, type FindingDetails } from '../../../models';
import { failed } from '../../result/checkResults';
import { parseKnownFailures } from './knownFailures';
import { updateKnown } from './knownUpdate';
import type { StoredRun } from '../../result/storedRuns';
import { acceptedPlans, nameOfPlan, withoutFixed } from './storedPlans';

function runWith(signature: string, details: Partial<FindingDetails> = {}) {
  const finding = findingOf(findingKinds.crash, {
    observed: '',
    signature,
    plan: 'the plan',
    ...details,
  });
  const properties = [failed({ id: 'generated-cases', title: '' }, {}, finding)];
  return {
    properties,
    notes: [],
    label: 'store',
    target: { name: 'store', how: '', memberCount: 1 },
  };
}

function accepted(run: ReturnType<typeof runWith>) {
  const known = parseKnownFailures(updateKnown('', run, '2027-01-01').text);
  return { known, files: [...acceptedPlans(run, known).keys()] };
}

it('the plan of an accepted finding belongs to its entry, and to no other', () => {
  const { known, files } = accepted(runWith('explore:a:b'));
  expect(files).toEqual([expect.stringMatching(/^explore-a-b\.\w{8}\.json$/)]);
  expect(nameOfPlan(known[0]!, files[0]!)).toBe('explore:a:b');
  expect(nameOfPlan({ finding: 'explore:a', reason: '' }, files[0]!)).toBeUndefined();
});

it.each([
  ['a request', 'client', 3, 0],
  ['a fault', 'fault', 3, 1],
  ['a plan that was not shrunk', 'fault', 0, 0],
] as const)(
  'a crash by %s is accepted, but its plan is stored only if it is no vulnerability',
  (_, trigger, reproduced, count) => {
    const crash = { process: 'm1', exit: 'exit code 2', isPanic: true };
    const { known, files } = accepted(
      runWith('crash:a', { crash, trigger, counts: { reproduced } }),
    );
    expect([known.length, files.length]).toEqual([1, count]);
  },
);

it('a defect that a later night showed to be fixed is left out, unless it came back', () => {
  const replays = [{ names: ['a'], outcome: 'fixed' }];
  const fixed = { ...runWith('b'), replays };
  const runs = [runWith('a'), fixed, runWith('a')] as unknown as StoredRun[];
  expect(withoutFixed(runs).map(({ properties }) => properties.length)).toEqual([1, 1, 0]);
});

it.each(['etcd-io/etcd#22167', '#22167', 'https://github.com/etcd-io/etcd/pull/22167', '22134'])(
  'the entry %s names the original issue, and keeps the plan stored for the backport',
  (name) => {
    const [entry] = parseKnownFailures(`- { finding: "${name}", reason: r, until: 2099-01-01 }`);
    expect(entry!.finding).toBe('etcd-io/etcd#22134');
    for (const number of [22134, 22167])
      expect(nameOfPlan(entry!, `etcd-io-etcd-${number}.0a1b2c3d.json`)).toBe(entry!.finding);
  },
);
