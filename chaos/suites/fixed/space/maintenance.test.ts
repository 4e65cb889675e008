import { checkWritePause, checkRecovery, checkQuota } from './maintenance';

it('the maintenance checks fail on a long write pause, or if writes never resume', () => {
  expect(checkWritePause(0.4, 3, 100)).toMatchObject({ verdict: 'ok' });
  expect(checkWritePause(15.3, 3, 100)).toMatchObject({
    verdict: 'fail',
    reason: 'no client could write for 15.3 s',
  });
  expect(checkRecovery(true, 3)).toMatchObject({ verdict: 'ok' });
  expect(checkRecovery(false, 60)).toMatchObject({ verdict: 'fail' });
});

it('the quota check is inconclusive if the store never rejected a write', () => {
  expect(checkQuota(0)).toMatchObject({ verdict: 'ok' });
  expect(checkQuota(undefined)).toMatchObject({ verdict: 'unknown' });
});
