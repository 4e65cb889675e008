/** Responses that are correct given what earlier sequences did must not count as mismatches. */
import { Sandbox } from './sandbox';
import { runSequence } from './sequence';
import type { SequenceStep } from '../../plans/draw/sequences';
import { soloStore } from './testing/soloCluster';
import { Trial } from './trial';

const compact: SequenceStep = { f: 'compact', value: { revision: 1, physical: false } };

test('runSequence accepts a "compacted" error if the previous sequence compacted', async () => {
  await using store = await soloStore({}, new AbortController().signal);
  for (const prefix of ['a/', 'b/']) {
    const sandbox = new Sandbox({ prefix, leaseBase: 0n, revisions: [1] });
    expect(await runSequence(new Trial(store, sandbox), [compact])).toBeUndefined();
  }
});
