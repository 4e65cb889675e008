/**
 * Runs etcd-io/raft's scripts and our own against the core, and prints one line for each file.
 * The last line is 'N files passed, N failed, N directives'; the exit code is 1 if any failed.
 */
import { describeMismatch, etcdScripts, ownScripts, runFile } from './scripts';

/** Maximum mismatches shown per file; the first one usually causes the others. */
const MISMATCHES_SHOWN_MAX = 3;

function main(): number {
  const outsideScripts = etcdScripts();
  if (outsideScripts.length === 0) {
    console.log('skipped: the scripts of etcd-io/raft; clone it, and set ETCD_RAFT_TESTDATA');
  }
  let passed = 0;
  let failed = 0;
  let directives = 0;
  for (const script of [...outsideScripts, ...ownScripts()]) {
    const outcome = runFile(script);
    directives += outcome.directives;
    if (outcome.error !== undefined) {
      failed++;
      console.log(`FAILED  ${script.name} (${outcome.error})`);
      continue;
    }
    if (outcome.mismatches.length === 0) {
      passed++;
      console.log(`ok      ${script.name} (${outcome.directives})`);
      continue;
    }
    failed++;
    console.log(`FAILED  ${script.name} (${outcome.mismatches.length}/${outcome.directives})`);
    for (const mismatch of outcome.mismatches.slice(0, MISMATCHES_SHOWN_MAX)) {
      console.log(describeMismatch(script, mismatch));
    }
  }
  console.log(`${passed} files passed, ${failed} failed, ${directives} directives`);
  return failed === 0 ? 0 : 1;
}

process.exitCode = main();
