/** Tests what `toHold` makes of memory samples that cannot tell whether memory grows. */
import { MIB } from '../../src/base/helpers/sizes';
import { hasProc } from '../../src/base/runtime/systemFiles';
import { assertHolds, faults, withCluster, type TestCluster } from '.';

async function writeTooFewSamples(cluster: TestCluster): Promise<void> {
  await cluster.during(faults.kill('all'), () => cluster.sleep(10));
  await cluster.write({ count: 10 });
  // The trend is checked only after many bytes, which would take long to write.
  cluster['stage'].writer.writtenBytes = 400 * MIB;
}

if (hasProc()) {
  test(
    'an unclear trend of memory fails toHold after a fault, and the error names the way out',
    withCluster({ members: 1 }, async (cluster) => {
      await writeTooFewSamples(cluster);
      await expect(assertHolds(cluster)).rejects.toThrow(
        /^inconclusive[^]*memory[^]*allowUnclearMemoryTrend/,
      );
    }),
  );

  test(
    'a test may allow an unclear trend of memory',
    withCluster({ members: 1, allowUnclearMemoryTrend: true }, async (cluster) => {
      await writeTooFewSamples(cluster);
      await expect(cluster).toHold();
    }),
  );
} else it.todo('skipped: needs Linux');
