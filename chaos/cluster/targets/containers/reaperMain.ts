/**
 * The container reaper: waits for its stdin to close and then, unless it was dismissed, removes the
 * cluster and the temporary directory named in its arguments. See ../reaper.ts.
 *
 * It makes several passes, since a request sent just before the runner died may still create a
 * container.
 */
import { rm } from 'node:fs/promises';

import { reap } from '../processes/reaper';
import { pause } from '../../../time/wait';
import { connectContainerRuntime } from './runtime';
import { removeCluster } from './sweep';

const BETWEEN_PASSES_MS = 1_000;
/** The cleanup ends after this many consecutive passes that find no container. */
const EMPTY_PASSES_WANTED = 3;
const PASSES_MAX = 30;

void reap(async (cluster, directory?: string) => {
  if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  const { engine } = await connectContainerRuntime();
  let emptyPasses = 0;
  for (let pass = 1; pass <= PASSES_MAX && emptyPasses < EMPTY_PASSES_WANTED; pass += 1) {
    emptyPasses = (await removeCluster(engine, cluster)) === 0 ? emptyPasses + 1 : 0;
    await pause(BETWEEN_PASSES_MS);
  }
});
