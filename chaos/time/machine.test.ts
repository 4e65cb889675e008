/** The probes of the disk must not slow it down themselves. */
import { touchDisk } from './machine';

it('hundreds of waits share one probe of the disk', async () => {
  const probes = Array.from({ length: 250 }, () => touchDisk());
  expect(new Set(probes).size).toBe(1);
  await probes[0];
});
