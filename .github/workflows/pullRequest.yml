# Runs a full verify, and the pure and process tests, before a change is merged: on the oldest
# supported Node, on a recent one, and on macOS. All other tests run at night.
name: pull request
on: pull_request
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  readme:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        node: ['20.19.0', '26.15.1']
        # This runner has no Docker, so its chaos tests run on processes.
        include: [{ os: macos-latest, node: '22' }]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: '${{ matrix.node }}', cache: npm }
      - run: npm ci && npm run verify
      - run: npm test
      - run: npm run test:chaos
      - run: npm run test:process
