/** A hang is confirmed by reruns, unless the run has seen a cause that known.yaml accepts. */
import { kinds } from '../format/kinds';
import { hasLimit, job, read, storeWith } from './testing';

const FREEZE = 'etcd:defragmentation-beside-backup';
const ofFreeze = ['blocked by snapshot', 'blocked beside defragment'];

it.each([
  ['needs no rerun if its cause is accepted', ofFreeze, [FREEZE], false],
  ['is run again if its cause is not accepted', ofFreeze, ['etcd:disarming-all'], true],
  ['is run again if it has another cause', ['blocked by watch', ofFreeze[1]!], [FREEZE], true],
])('a hang %s', async (_, traits, accepted, isRunAgain) => {
  const hang = { kind: kinds.blocked, symptom: 'blocked:reads', isTimeout: true, traits } as const;
  const earlier = { plans: [], accepted };
  const { plans, results } = await job(storeWith([hasLimit, hang]), [read], { earlier });
  expect(results.filter(({ verdict }) => verdict === 'fail')).toHaveLength(1);
  expect(plans.length > 1).toBe(isRunAgain);
});
