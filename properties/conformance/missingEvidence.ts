/**
 * Prints one line for each set of other projects' test data that this machine lacks. The CI gate
 * repeats these lines at its end, so that nobody takes a run without that data for a complete one.
 */
import { findHistories, jepsenLogs, keyValueLogs, knossosFolders } from '../testing/publicData';
import { etcdScripts } from './scripts';

const hasAll = (...sets: readonly (readonly string[])[]): boolean =>
  sets.every((folders) => findHistories(...folders) !== undefined);

const isPresent = {
  'the scripts of etcd-io/raft': etcdScripts().length > 0,
  'the histories of Porcupine': hasAll(jepsenLogs.folders, keyValueLogs.folders),
  'the histories of Knossos': hasAll(knossosFolders('good'), knossosFolders('bad')),
};

for (const [name, isThere] of Object.entries(isPresent)) {
  if (!isThere) console.log(`--- SKIPPED: ${name} are missing; .ci/outsideEvidence gets them`);
}
