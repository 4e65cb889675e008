import { runTest } from './runTest';
import { stubCluster } from './testing';

it('a test forgets the clusters that it has closed, and closes the others at its end', async () => {
  const closes: jest.SpyInstance[] = [];
  const { stop } = await runTest(
    {
      name: 'search',
      promise: '',
      needs: [],
      seconds: 1,
      run: async (_, { startCluster }) => {
        const used = await startCluster('used');
        await used.close();
        const open = await startCluster('open');
        closes.push(jest.spyOn(used, 'close'), jest.spyOn(open, 'close'));
      },
    },
    { seed: 'stages', makeCluster: () => Promise.resolve(stubCluster('http://127.0.0.1:9')) },
  );
  expect(stop).toBeUndefined();
  expect(closes.map(({ mock }) => mock.calls.length)).toEqual([0, 1]);
});
