import { op } from '../../../src/history';
import { fitted } from './fit';
import type { Scope } from '../draw/drawPlan';
import type { Step } from './plan';

const live = { features: new Map([[3, ['leases', 'watches']]]), isLive: true } as unknown as Scope;
const fit = (step: object) => fitted({ cluster: { members: 3 }, steps: [step as Step] }, live);

it.each([
  op.put('a', '1', { lease: '77' }),
  { f: 'leaseRevoke', value: { lease: '77' } },
  { f: 'watch', key: 'a', value: { offset: -5 } },
  { f: 'lock', key: 'a', value: { lease: '1' } },
  { f: 'force', members: [0] },
  { f: 'restore', members: [0] },
  { f: 'upgrade' },
])('a live cluster does not get the step %j', (step) => {
  expect(() => fit(step)).toThrow('is not safe on a live cluster');
});

it("a live cluster gets a put with one of the run's own leases", () => {
  expect(fit(op.put('a', '1', { lease: '1' })).steps).toHaveLength(1);
});
