/** `npm run bench -- NAME [OPTION...]` runs bench/NAME.ts; see its header for the options. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const benches = {
  advise: 'whether advise finds an overwritten key, and what that costs the member',
  checker: 'the checker compared with Porcupine',
  diagnosis: 'how often a finding names the defect that was injected',
  etcdMutants: "how many random small bugs in etcd's server the generated cases notice",
  explain: 'the time to build counterexamples',
  fleet: 'the overhead of the queue, workers and page of a fleet',
  footprint: "a member's cost under Kubernetes load, and its restart time, compared with etcd",
  keys: 'a member with a million keys',
  listAppend: "the check of Jepsen's list-append histories",
  memory: 'memory of the reference and of etcd under gigabytes of writes',
  models: 'ten-line models compared with the built-in ones',
  planted: 'which bugs in Raft libraries the searches reach, and which they notice',
  property: 'property tests compared with fc.scheduler, and on planted bugs',
  reports: "reports of etcd's robustness suite, compared with etcd's checker",
  screenshot: "the README's picture of a report, made from a stored run",
  server: 'throughput of the reference compared with etcd',
  simulator: 'speed of the simulator, optionally compared with another version',
  threads: 'the speedup from threads on a hard history',
  verify: 'wall time and CPU time of a default run, and how much its findings vary',
  wal: 'the log store on a real disk',
};

const [name = '--help', ...options] = process.argv.slice(2);
if (Object.hasOwn(benches, name)) {
  const script = join(import.meta.dirname, `${name}.ts`);
  const flags = ['--expose-gc', '-r', 'esbuild-register'];
  const run = spawnSync(process.execPath, [...flags, script, ...options], { stdio: 'inherit' });
  process.exitCode = run.status ?? 1;
} else {
  const list = Object.entries(benches).map(([id, subject]) => `  ${id.padEnd(12)}${subject}\n`);
  const usage = `usage: npm run bench -- NAME [OPTION...]\n\n${list.join('')}`;
  if (name === '--help') process.stdout.write(usage);
  else {
    process.stderr.write(`unknown benchmark '${name}'\n${usage}`);
    process.exitCode = 64;
  }
}
