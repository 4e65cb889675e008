/** Tests what the rows of the lasting faults imply for clusters and reports. */
import { otherFaults } from '../../../reports/verdict/joinedCauses';
import { needProxies } from '../../cluster/targets/abilities';
import { clusterOptionsFor } from '../execute/needs';
import { faultNames, lastingFaults } from './shapes';

it.each(faultNames)('a plan with a %s gets proxies only if the fault needs them', (f) => {
  const needs: readonly string[] = lastingFaults[f].needs;
  const { partitions } = clusterOptionsFor({ cluster: { members: 3 }, steps: [{ f }] });
  expect(partitions).toBe(needProxies.some((capability) => needs.includes(capability)));
});

it('the reports distinguish every other fault from a plain restart', () => {
  // The reports cannot import the table, so this type makes a missing fault a compile error.
  const others: readonly (typeof otherFaults)[number][] = faultNames.filter(
    (f) => f !== 'kill' && f !== 'stop',
  );
  expect(otherFaults).toEqual(expect.arrayContaining([...others]));
});
