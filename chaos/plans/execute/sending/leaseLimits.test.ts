import { findingKinds } from '../../../../models';
import { op } from '../../../../src/history';
import type { Failure } from '../failure';
import { LeaseLimits } from './leaseLimits';

function afterGrant(grantedId: string, agoSeconds: number): LeaseLimits {
  const limits = new LeaseLimits();
  const value = { lease: '1', ttlSeconds: 600 };
  const reply = { type: 'served', value: { ...value, lease: grantedId }, revision: 1 } as const;
  limits.observe({ f: 'leaseGrant', value }, reply, performance.now() - agoSeconds * 1_000);
  return limits;
}

it('a request is held back only if its lease has got another id', () => {
  const put = op.put('a', '1', { lease: '1' });
  expect(afterGrant('600', 0).isMisdirected(put)).toBe(true);
  expect(afterGrant('600', 0).isMisdirected(op.put('a', '1'))).toBe(false);
  expect(afterGrant('1', 0).isMisdirected(put)).toBe(false);
});

it('a missing key is in doubt only after the TTL, and a hang never is', () => {
  const [missing, hang] = [findingKinds.missing, findingKinds.hang].map(
    (kind) => ({ kind }) as Failure,
  );
  expect(afterGrant('1', 0).doubtAbout(missing!)).toBeUndefined();
  expect(afterGrant('1', 601).doubtAbout(missing!)).toBeDefined();
  expect(afterGrant('1', 601).doubtAbout(hang!)).toBeUndefined();
});
