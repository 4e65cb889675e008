/** The settings of the leak check must not keep a store from starting. */
import { profilingSetup } from './profiling';

test('etcd gets no variable for a setting that the user gave as a flag', () => {
  const variablesWith = (...flags: string[]) => profilingSetup('etcd', flags, true).environment;
  expect(variablesWith()).toHaveProperty('ETCD_ENABLE_PPROF', 'true');
  expect(variablesWith('--enable-pprof')).not.toHaveProperty('ETCD_ENABLE_PPROF');
});

test("a user's test keeps its syncs, and a custom command its arguments", () => {
  expect(profilingSetup('etcd', [], true).environment).not.toHaveProperty('ETCD_UNSAFE_NO_FSYNC');
  expect(profilingSetup('own', [], false).argv).toEqual([]);
});
