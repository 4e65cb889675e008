# Tests a branch of etcd against its base, and fails only on regressions. For another store, change the build and
# the targets. In a public repository, it publishes only the titles of what changed: the log and the report can show
# a request that crashes the store. Never run it on `pull_request_target`, which gives the branch's code your secrets.
name: regressions
on: pull_request
permissions: { contents: read }
concurrency: { group: 'regressions-${{ github.ref }}', cancel-in-progress: true }
jobs:
  compare:
    runs-on: ubuntu-latest
    # The tests take 20 minutes. Failures that are not decided by then get up to 60 more.
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v6
        with: { path: branch, fetch-depth: 2, persist-credentials: false }
      # The checkout is a merge commit, whose first parent is the base.
      - run: git -C branch worktree add ../base HEAD^ && git -C branch diff HEAD^ >change.diff
      - uses: actions/setup-go@v6
        with: { go-version-file: branch/go.mod, cache-dependency-path: 'branch/**/go.sum' }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      # With -trimpath and equal flags, the two builds share their unchanged packages in Go's cache.
      - run: |
          for side in base branch; do
            go -C $side/server build -trimpath -cover -coverpkg=go.etcd.io/etcd/... -o ../bin/etcd .
          done
      # This is the tarball of raft-crucible, which the repository has committed.
      - run: npm install --ignore-scripts --prefix . ./base/tools/raft-crucible-*.tgz
      # A later run of this pull request need not record the same base again.
      - uses: actions/cache@v5
        with:
          { path: ~/.cache/raft-crucible, key: 'records-${{ github.event.pull_request.base.sha }}' }
      # A pull request accepts a change that it makes on purpose in its own known.yaml.
      # This step prints only the titles of what changed. Those of the records come as soon as they are confirmed.
      - run: |
          set -o pipefail
          mkdir reports
          find branch -maxdepth 1 -name 'known.*' -exec cp -r {} . ';' && touch known.yaml
          npx crucible verify etcd:branch/bin/etcd --baseline etcd:base/bin/etcd --diff change.diff \
            --known known.yaml --minutes 20 --seed "$GITHUB_RUN_ID" 2>&1 | tee reports/log |
            sed -nuE '/^ /!h; G; /\n(RECORD|CHANGED|FIXED|REGRESSION):/P'
      # If there is no summary, no test has run, and the log says why.
      - if: always()
        run: |
          sed -E '/^(<details|## Findings|\|)/,$d' reports/runs/latest/summary.md >>"$GITHUB_STEP_SUMMARY" ||
            cat reports/log
      - if: always() && github.event.repository.private
        uses: actions/upload-artifact@v6
        with: { name: 'report-${{ github.run_attempt }}', path: reports, retention-days: 7 }
