/** Tests what the rows of the lasting faults imply for clusters. */
import { needProxies } from '../../cluster/targets/abilities';
import { clusterOptionsFor } from '../execute/clusters/needs';
import { faultNames, lastingFaults } from './faultShapes';

it.each(faultNames)('a plan with a %s gets proxies only if the fault needs them', (f) => {
  const needs: readonly string[] = lastingFaults[f].needs;
  const { partitions } = clusterOptionsFor({ cluster: { members: 3 }, steps: [{ f }] });
  expect(partitions).toBe(needProxies.some((capability) => needs.includes(capability)));
});
