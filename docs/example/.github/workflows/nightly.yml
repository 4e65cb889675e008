name: nightly
on:
  schedule: [{ cron: '17 2 * * *' }]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  chaos:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: npm install && npm run nightly
        env: { CRUCIBLE_OUT: failures, CRUCIBLE_NO_SKIP: '1' }
      - uses: actions/upload-artifact@v6
        if: failure()
        with: { name: failures, path: failures }
