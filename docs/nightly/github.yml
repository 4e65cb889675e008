# Run this in a private repository: its cache and its artifact hold the runs.
name: nightly
on: { schedule: [{ cron: '17 2 * * *' }], workflow_dispatch: {} }
permissions: { contents: read }
env:
  RELEASE: https://github.com/etcd-io/etcd/releases/download/v3.6.17
  ETCD: etcd-v3.6.17-linux-amd64
  FLAGS: --snapshot-count=10000 --quota-backend-bytes=8589934592
  # The runner must reach these client addresses of your cluster. --memory-limit is the memory of each.
  MEMBERS: 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
jobs:
  etcd:
    runs-on: ubuntu-latest
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - uses: actions/cache/restore@v5
        with:
          path: nights
          # A cache cannot be overwritten, so each attempt needs a key of its own.
          key: nights-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nights-
      - run: npm ci
      # If a download fails, the night still runs, and reports what is missing.
      - continue-on-error: true
        run: |
          curl -fsSL --max-time 300 --remote-name-all "$RELEASE/$ETCD.tar.gz" "$RELEASE/SHA256SUMS"
          sha256sum -c --ignore-missing SHA256SUMS
          tar -xzf "$ETCD.tar.gz"
      # Any command that fetches your newest backup will do, if it keeps the file's time, as -R does.
      - continue-on-error: true
        run: curl -fsSLR --max-time 1800 -o backup.db "$BACKUP_URL"
        env: { BACKUP_URL: '${{ secrets.BACKUP_URL }}' }
      - run: npx --no -- crucible nightly "etcd:$ETCD/etcd" --name prod --etcd-flags "$FLAGS" --backup backup.db --observe "$MEMBERS" --memory-limit 4GiB --minutes 240 >> "$GITHUB_STEP_SUMMARY"
        env: { WEBHOOK: '${{ secrets.WEBHOOK }}' }
      - if: always()
        uses: actions/cache/save@v5
        with: { path: nights, key: 'nights-${{ github.run_id }}-${{ github.run_attempt }}' }
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          { name: 'nights-${{ github.run_attempt }}', path: "public\nnights", retention-days: 7 }
