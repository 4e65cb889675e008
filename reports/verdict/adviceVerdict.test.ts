import type { StoreAdvice } from '../../src/etcd/advice';
import { adviceHeadline } from './adviceVerdict';
import { knownDefects } from '../defects/versionDefects';

it('adviceHeadline names the rule that warned and lists memory usage separately', () => {
  const memory = { residentBytes: 46 * 2 ** 20 };
  const members = [{ url: 'm1', version: '3.4.23', memory, advice: [] }];
  const adviceFields = { members, missing: [], advice: [], memoryLimitBytes: 2 ** 33 };
  const store = { ...adviceFields, health: knownDefects(members) } as unknown as StoreAdvice;
  expect(adviceHeadline(store)).toBe(
    'endpoints 3.4.23: 1 warning (known-defects). Usage: memory 46 MiB of 8.0 GiB',
  );
});
