# Runs the tests that are too slow for every change: all cases of the gate, its tests on the
# oldest and newest supported Node, and all chaos scenarios on the reference store and etcd. The
# scenarios are sharded, with one report.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      minutes:
        description: deadline of each shard, in minutes
        default: '30'
permissions:
  contents: read
env:
  MINUTES: ${{ inputs.minutes || '30' }}
jobs:
  gate:
    uses: ./.github/workflows/gate.yml
    with: { flags: --all }
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # The oldest version that package.json supports, and the newest.
        node: ['26.1.0', 'latest']
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: '${{ matrix.node }}', cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: '1.27.5', cache-dependency-path: docs/go/go.sum }
      - run: sudo apt-get update -q && sudo apt-get install -y -q etcd-server etcd-client
      - run: .ci/outsideEvidence "$RUNNER_TEMP/evidence" >> "$GITHUB_ENV"
      - run: npm ci && npm test && npm run test:slow
        # Use new seeds instead of the fixed one of every commit. A failure prints its seed.
        env: { PROPERTY_SEED: random, NEWEST_PACKAGES: '1', CASES: all, SEARCHES: all, PAIRS: all }
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - run: npm audit --omit=dev
  core:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - run: npm ci
      # A failure prints its seed and the shrunk case.
      - run: npm test -- linearizability.property clusters.property --testTimeout=6000000
        env: { PROPERTY_SEED: random, PROPERTY_RUNS: '20000' }
      - if: ${{ !cancelled() }}
        run: npm run test:chaos
        env: { CHAOS_RUNTIME: container }
      - if: ${{ !cancelled() }}
        run: npm run verify -- --seed ${{ github.run_id }}
  mutants:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      # The gate tests only a sample. This fails if any mutant survives, or a harmless change fails.
      - run: npm ci && node dist/src/cli/main.js mutants
  etcd-in-containers:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - run: sudo apt-get update -q && sudo apt-get install -y -q etcd-server etcd-client
      - run: npm ci && npm run build && .ci/dockerImages
      # In that etcd, a progress notification can overtake events (etcd-io/etcd#15220). A watch that
      # ends at that moment misses them, and the next event lacks its previous value.
      - run: >-
          .ci/expectVerdicts fail 'watch-bookmarkable?,watch-reliable?,watch-prev-kv?' --
          node dist/src/cli/main.js verify etcd --runtime container --only txn
          --seed ${{ github.run_id }}
  situations:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - run: .ci/buildEtcd /tmp/etcds 3.5.0 3.5.5 3.6.0 && UTL=1 .ci/buildEtcd /tmp/etcds 3.7.4
      - run: npm ci && npm run build
      # Every situation must fail on its defect. Root is needed for a full disk.
      - run: sudo env "PATH=$PATH" MUTANTS=all ETCDS=/tmp/etcds npx jest plantedDefects --maxConcurrency=3
      - run: .ci/buildEtcd /tmp/etcds 3.6.8 3.6.9
      - run: ETCDS=/tmp/etcds npx jest src/testing/readme
  kine:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - run: sudo ln -s "$(.ci/buildKine /tmp/kines 0.17.8)" /usr/local/bin/kine
      - run: npm ci
      # kine keeps its data through a kill and a restart, but not through a power failure.
      - run: >-
          .ci/expectVerdicts fail data-after-a-power-failure --
          node dist/src/cli/main.js verify cluster:kine-sqlite --profile kubernetes
          --only data-after-a-kill,data-after-a-restart,data-after-a-power-failure
      # Which of its other defects a run finds depends on timing, so any findings are expected.
      - run: |
          code=0
          node dist/src/cli/main.js verify cluster:kine-sqlite --profile kubernetes \
            --minutes 10 --seed ${{ github.run_id }} --out runs || code=$?
          test "$code" = 1
      - if: always()
        uses: actions/upload-artifact@v6
        with: { name: kine, path: runs, retention-days: 30 }
  findings:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - run: sudo apt-get update -q && sudo apt-get install -y -q etcd-client strace
      - run: .ci/buildEtcd /tmp/etcds 3.7.5 && .ci/buildKine /tmp/etcds 0.17.8
      - run: npm ci
      # Every command of the analyses must show its defect. Root is needed for a real ext4.
      - run: sudo env "PATH=$PATH" ETCDS=/tmp/etcds npx jest src/testing/findings
  recipes:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    # The recipes use Debian's packages. A power failure needs root and loop devices.
    container: { image: 'node:26-bookworm', options: --init --privileged --volume /dev:/dev }
    steps:
      - uses: actions/checkout@v6
      - run: >-
          .ci/debianPackages nats-server=nats-server redis-server=redis-server
          /usr/share/zookeeper/bin/zkServer.sh=zookeeper mkfs.ext4=e2fsprogs
      - run: npm ci && npm run build && npx jest chaos/api/recipes.system.test
        env: { RECIPES: all }
  live-clusters:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        etcd: ['3.5.36', '3.6.17', '3.7.4']
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - run: npm ci && .ci/liveClusters ${{ matrix.etcd }}
  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    env:
      KUBERNETES: '1.37.2'
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: stable }
      - uses: actions/cache@v5
        with: { path: kube-apiserver, key: 'kube-apiserver-${{ env.KUBERNETES }}' }
      # If there is no API server, the profile is tested without one.
      - run: test -x kube-apiserver || chaos/suites/apiserver/buildApiServer kube-apiserver "$KUBERNETES"
        continue-on-error: true
      - run: |
          npm ci
          if [ -x kube-apiserver ]; then export KUBE_APISERVER=$PWD/kube-apiserver; fi
          npm run verify -- --profile kubernetes ${KUBE_APISERVER:+--apiserver "$KUBE_APISERVER"} \
            --minutes 10 --seed ${{ github.run_id }} --out runs
          npx jest chaos/suites/apiserver
      - if: always()
        uses: actions/upload-artifact@v6
        with: { name: kubernetes, path: runs, retention-days: 30 }
  chaos:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        target: [reference, etcd]
        runtime: [process, container]
        shard: ['1/4', '2/4', '3/4', '4/4']
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - run: sudo apt-get update -q && sudo apt-get install -y -q etcd-server etcd-client libfaketime
      - run: npm ci && npm run build
      - if: matrix.runtime == 'container'
        run: .ci/dockerImages
      # Root is needed for per-member disks, power failures and resource limits.
      - run: >-
          sudo env "PATH=$PATH" node dist/src/cli/main.js chaos --all
          --target ${{ matrix.target }} --runtime ${{ matrix.runtime }} --shard ${{ matrix.shard }}
          --minutes "$MINUTES" --seed ${{ github.run_id }} --out runs
        # Findings in a third-party store are results, and must not fail this job.
        continue-on-error: ${{ matrix.target != 'reference' }}
      - id: name
        if: always()
        run: |
          echo "name=$(echo '${{ matrix.target }}-${{ matrix.runtime }}-${{ matrix.shard }}' | tr / -)" >> "$GITHUB_OUTPUT"
          sudo chown -R "$USER" runs && mv "$(realpath runs/latest)" run
          cat run/summary.md >> "$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: chaos-${{ steps.name.outputs.name }}
          path: run
          retention-days: 30
  report:
    needs: chaos
    if: always()
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - run: npm ci && npm run build
      - uses: actions/download-artifact@v7
        with: { pattern: chaos-*, path: shards }
      # Restore the reports of earlier nights, without histories. A separate step saves them,
      # because `actions/cache` saves nothing after a failed job, so its findings would stay new
      # forever.
      - uses: actions/cache/restore@v5
        with:
          path: nights
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nights-
      # List shards that uploaded nothing too, so that the report names them as missing. A target
      # without any shard gets an empty result, which makes the night inconclusive.
      - run: |
          night="nights/$(date -u +%F)"
          for target in reference etcd; do
            mkdir -p "$night/$target"
            if node dist/src/cli/main.js report --out merged/$target shards/chaos-$target-{process,container}-{1,2,3,4}-4
            then cp merged/$target/{result.json,index.html} "$night/$target"
            else : > "$night/$target/result.json"
            fi
          done
          printf '%s\n' nights/*/ | sort -r | tail -n +31 | xargs -r rm -r
      - run: |
          node dist/src/cli/main.js report nights --exit-code --only-new && code=0 || code=$?
          cat nights/summary.md merged/*/summary.md >> "$GITHUB_STEP_SUMMARY"
          exit "$code"
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: nights
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v6
        with: { name: chaos-report, path: merged, retention-days: 90 }
      - if: always()
        uses: actions/upload-artifact@v6
        with: { name: nights, path: nights, retention-days: 30 }
