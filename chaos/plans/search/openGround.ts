/** Prepares a search: finds out what its plans may use, and where they run. */
import { tmpdir } from 'node:os';
import { stopReasonOf, type Stage, type TestContext } from '../../stage';
import { survey } from '../draw/survey';
import { Ground, type GroundOptions } from '../run/ground';

/** Closes the stage, unless its cluster is a live one. The caller must dispose of the ground. */
export async function openGround(
  stage: Stage,
  context: TestContext,
  search: GroundOptions['search'],
) {
  const { directory = tmpdir(), signal: ofRun = new AbortController().signal } = stage.options;
  const { scope, ...store } = await survey(stage, context);
  const live = scope.isLive ? stage.cluster : undefined;
  if (live === undefined) await stage.close();
  // A search also stops when it has used up its allowance on a live cluster.
  const signal = AbortSignal.any([ofRun, live?.part?.spent ?? ofRun]);
  const ground = new Ground({ ...context, ...store, ...scope, live, search, directory, signal });
  const stopReason = (): string | undefined =>
    ofRun.aborted ? stopReasonOf(ofRun) : (signal.reason as Error | undefined)?.message;
  return { scope, ground, directory, signal, stopReason };
}
