import { offeredFlags } from '../format/flags';
import { Coverage } from './coverage';

it('a pair counts only in the order of its steps, and a flag lasts through the case', () => {
  const names = ['kill', 'membership', 'flags'] as const;
  const flags = offeredFlags({ helpTexts: [], listed: [], fixed: [] });
  const scope = { features: new Map([[3, names]]), flags, isKubernetes: false, isLive: false };
  const coverage = new Coverage();
  coverage.add([{ f: 'kill' }, { f: 'remove' }], new Set(names));
  expect(coverage.pairs(scope, true)).toEqual({ count: 6, missing: ['membership before kill'] });
  expect(coverage.pairs(scope, false)).toEqual({ count: 3, missing: [] });
});
