/**
 * The test files that `npm run test:slow` runs instead of `npm test`, each with the reason why it
 * takes ten seconds or more on a quiet machine. A file belongs here only if a bug in what it tests
 * also fails a quick test, or needs a real store, a browser or a container to show.
 *
 * The files start in this order, the longest first.
 */
export const slowTests: Readonly<Record<string, string>> = {
  'properties/mutants/sabotage.system.test.ts': 'builds and tests thirty mutants',
  'chaos/coreTests.system.test.ts': 'runs the four tests of the README on stores with one defect each',
  'src/cli/verify/defects.system.test.ts': 'verifies stores with one defect each',
  'src/cli/check/responses.long.property.ts': 'checks and reports hundreds of distorted runs',
  'src/cli/verify/scrambled.system.test.ts': 'runs each workload on a store that responds at random',
  'src/cli/verify/causes.system.test.ts': 'runs kill faults on several faulty stores',
  'chaos/suite/requests/requests.system.test.ts':
    'sends random requests to faulty stores until each defect shows',
  'chaos/suite/search/search.system.test.ts': 'crashes real members until each planted defect shows',
  'src/cli/knownRoundTrip.system.test.ts': 'verifies a store with planted crashes three times',
  'chaos/suite/validation/validate.system.test.ts': 'waits for events that an empty store never sends',
  'src/cli/testing/storeInUse/sideEffects.system.test.ts': 'runs intrusive operations on a real store',
  'src/cli/check/heapGuard.process.test.ts': 'checks long histories until the heap is full',
  'src/cli/check/storedHistories.process.test.ts': 'checks ten saved histories, three times each',
  'src/cli/commands/checkRuns.system.test.ts': 'runs each workload on a cluster, then checks its history',
  'chaos/targets/storeInUse/everyWorkload.system.test.ts': 'runs each workload and scenario once',
  'src/packedFromGit.system.test.ts': 'builds the package from a clone',
  'src/packed.system.test.ts': 'packs and installs the package',
  'src/packaging/firstExample.system.test.ts':
    'installs the newest fast-check beside both packages, and compiles with it',
  'properties/checker/deciders.long.property.ts':
    'compares the specialized algorithms with the general search, as quick tests do',
  'chaos/api/inJest.system.test.ts': 'runs the example repository, and kills Jest',
  'chaos/api/reference.system.test.ts': 'runs chaos tests on real members',
  'chaos/api/recipes.system.test.ts': 'waits for Redis sentinels to fail over',
  'chaos/api/setup.system.test.ts': 'starts and partitions many small clusters',
  'chaos/suite/underFaults.system.test.ts': 'runs chaos on stores with and without a defect',
  'chaos/targets/containerCluster.system.test.ts': 'starts clusters of containers',
  'chaos/targets/containers/otherSetups.system.test.ts': 'starts containers of unusual images',
  'src/cli/commands/memoryAfterLoad.system.test.ts': 'alternates load and idle time on a real member',
  'chaos/suite/situationWorkers.system.test.ts': 'runs situations in worker processes',
  'chaos/suite/situations.system.test.ts': 'runs scripted test cases on real members',
  'chaos/suite/members/outsiders.system.test.ts': 'isolates members of a faulty cluster',
  'reports/checkPage.system.test.ts': 'drives a browser',
  'properties/propertyApi/classics.long.test.ts':
    'finds fifteen planted bugs, and tests the same stores without them',
  'properties/propertyApi/libraries.system.test.ts': 'installs two Raft libraries, and finds their bugs',

  // The files from here on take less than twenty seconds each.
  'chaos/checks/readBack/changeFollower.system.test.ts': 'watches real clusters for changes',
  'chaos/suite/comparison/compare.system.test.ts': 'starts real members one after the other',
  'chaos/faults/faults.system.test.ts': 'injects each fault into a real cluster',
  'chaos/suite/plantedDefects.system.test.ts': 'runs situations on members with one defect each',
  'chaos/suite/evidence.system.test.ts': 'runs each test case on several unresponsive stores',
  'chaos/suite/requests/search.system.test.ts':
    'sends random requests to faulty stores for several seconds each',
  'chaos/suite/leases/reference.system.test.ts': 'waits for leases to expire on three processes',
  'chaos/stage/liveness.system.test.ts': 'waits for stores that stop responding',
  'chaos/suite/realClients/etcd3.system.test.ts': 'runs the client library etcd3 on three processes',
  'chaos/suite/realClients/etcdctl.process.test.ts': 'calls etcdctl hundreds of times',
  'chaos/suite/realClients/membershipErrors.system.test.ts': 'changes the membership of real stores',
  'chaos/suite/resources/costs.system.test.ts': 'loads faulty members until the defect shows',
  'chaos/suite/longLives/longLives.system.test.ts': 'runs faulty members until the defect shows',
  'chaos/suite/stored/acceptedValues.system.test.ts': 'restarts real members with one defect',
  'chaos/suite/watches/reference.system.test.ts': 'fills the buffers of real members',
  'chaos/stage/stage.system.test.ts': 'runs clients and faults on real members',
  'chaos/targets/storeInUse/footprint.system.test.ts': 'looks for what runs leave behind in a real store',
  'chaos/targets/clusterFile/clusters.system.test.ts': 'starts stores and their helper processes',
  'chaos/targets/loopDisk.system.test.ts': 'mounts disks and cuts their power',
  'chaos/targets/processCluster.system.test.ts': 'starts and stops clusters of processes',
  'models/checker/budget.long.test.ts': 'checks hard histories until their limits are reached',
  'properties/checker/etcdReports.process.property.ts': 'checks etcd robustness reports',
  'properties/checker/objects.long.property.ts': 'compares thousands of histories with brute force',
  'properties/checker/search.long.property.ts':
    'checks thousands of histories; oracle.property.ts is the quick version',
  'properties/checker/minimalModels.long.property.ts': 'measures search cost for minimal models',
  'properties/kv/orderedStore.long.property.ts':
    'checks the in-memory stores; a quick test checks the on-disk one',
  'properties/propertyApi/processes.system.test.ts': 'kills and starts processes while clients work',
  'properties/simulator/leases.long.property.ts':
    'simulates many clusters with leases; the quick tests simulate ten',
  'reports/page/page.system.test.ts': 'drives a browser',
  'bench/screenshot/publicScreenshot.system.test.ts': 'drives a browser',
  'src/cli/commands/advise.system.test.ts': 'fills real clusters up to their quota',
  'src/cli/commands/failingDisk.system.test.ts': 'fails the disks of real members',
  'src/cli/commands/fullDisk.system.test.ts': 'fills the disk of a real member',
  'src/cli/commands/rehearse.system.test.ts': 'upgrades a cluster of real members',
  'src/fleet/worker/fleet.system.test.ts': 'runs hundreds of jobs on a Redis that is restarted meanwhile',
  'src/client/login.process.test.ts': 'waits for login tokens of real stores to expire',
  'src/reference/member/snapshots/recovery.long.test.ts': 'restores a snapshot with very many keys',
  'src/memoryLimit.process.test.ts': 'runs child processes until their heap is full',
  'src/reference/server/durableState.process.test.ts': 'crashes and restarts members again and again',
  'src/reference/server/maintenance/maintenance.process.test.ts':
    'saves and restores snapshots of real members',
  'src/reference/server/memoryBounds.process.test.ts': 'loads members up to their memory limits',
  'src/reference/server/services/hostileClients.process.test.ts': 'overloads a member with many clients',
  'src/reference/server/services/sameAsEtcd.process.property.ts':
    'compares thousands of responses with a real etcd',
  'src/reference/server/services/sameWatchesAsEtcd.process.property.ts':
    'compares watches with those of a real etcd',
};
