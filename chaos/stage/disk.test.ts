import { MIB } from '../../src/base/helpers/sizes';
import { diskCap } from './disk';

function checkOf(mibByMember: Record<string, number | undefined>) {
  const dataBytes = (name: string) => Promise.resolve(mibByMember[name] && mibByMember[name] * MIB);
  return diskCap({ dataBytes }, Object.keys(mibByMember), 100 * MIB);
}

it('the check of disks passes only if each member was measured within the limit', async () => {
  expect(await checkOf({ m1: 100, m2: 1 })).toMatchObject({ verdict: 'ok' });
  expect(await checkOf({ m1: 100, m2: undefined })).toMatchObject({ verdict: 'unknown' });
  expect(await checkOf({ m1: 100, m2: 0 })).toMatchObject({ verdict: 'unknown' });
  expect(await checkOf({ m1: undefined, m2: 101 })).toMatchObject({
    verdict: 'fail',
    finding: { observed: 'm2 has 101 MiB, and the limit is 100 MiB' },
  });
});
