# Checks each pull request, and each push to main. Beside the gate, it runs a full verify and the
# README's other commands on the platforms that the gate lacks: the oldest supported Node, and macOS.
name: change
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  gate:
    uses: ./.github/workflows/gate.yml
  readme:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        node: ['26.1.0']
        # This runner has no Docker, so its chaos tests run on processes.
        include: [{ os: macos-latest, node: '26' }]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: '${{ matrix.node }}', cache: npm }
      - run: npm ci && npm run verify
      - run: npm test
      - run: npm run test:chaos
      - run: npm run test:process
