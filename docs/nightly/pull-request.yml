# Tests a branch of etcd against its base, and fails only on regressions. For another store, change the build and
# the targets. Run it in a private repository: the log and the report can show a request that crashes the store.
name: regressions
on: pull_request
permissions: { contents: read }
jobs:
  compare:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
        with: { path: branch }
      - uses: actions/checkout@v6
        with: { path: base, ref: '${{ github.event.pull_request.base.sha }}' }
      - uses: actions/setup-go@v6
        with: { go-version-file: branch/go.mod }
      - uses: actions/setup-node@v6
        with: { node-version: 22 }
      - run: make -C base build && make -C branch build
      # This is the tarball of raft-crucible, which the repository has committed.
      - run: npm install --prefix . ./branch/tools/raft-crucible-*.tgz
      - run: npx crucible verify etcd:branch/bin/etcd --baseline etcd:base/bin/etcd --minutes 20
      - if: always()
        run: cat reports/runs/latest/summary.md >> "$GITHUB_STEP_SUMMARY"
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          {
            name: 'report-${{ github.run_attempt }}',
            path: reports/runs/latest/,
            retention-days: 7,
          }
