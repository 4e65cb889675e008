# Run this in a private repository: its cache and its artifact hold the runs.
name: nightly
on: { schedule: [{ cron: '17 2 * * *' }], workflow_dispatch: {} }
permissions: { contents: read }
jobs:
  etcd:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 22 }
      - uses: actions/cache/restore@v5
        with:
          path: nights
          # A cache cannot be overwritten, so each attempt needs a key of its own.
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nights-
      - run: npm ci
      - run: ./nightly.sh >> "$GITHUB_STEP_SUMMARY"
        env: { WEBHOOK: '${{ secrets.WEBHOOK }}' }
      - if: always()
        uses: actions/cache/save@v5
        with: { path: nights, key: 'nights-${{ github.run_id }}-${{ github.run_attempt }}' }
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          { name: 'nights-${{ github.run_attempt }}', path: "public\nnights", retention-days: 7 }
