# Needs a pipeline schedule, and WEBHOOK and BACKUP_URL among the variables of the project.
# The hosted runners of GitLab.com end a job after three hours, whatever its timeout.
nightly:
  image: node:26
  rules: [{ if: $CI_PIPELINE_SOURCE == "schedule" }]
  timeout: 3h
  variables:
    RELEASE: https://github.com/etcd-io/etcd/releases/download/v3.6.17
    ETCD: etcd-v3.6.17-linux-amd64
    FLAGS: --snapshot-count=10000 --quota-backend-bytes=8589934592
    # The runner must reach these client addresses of your cluster. --memory-limit is the memory of each.
    MEMBERS: 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
  script:
    - npm ci
    # If a download fails, the night still runs, and reports what is missing.
    - curl -fsSL --max-time 300 --remote-name-all "$RELEASE/$ETCD.tar.gz" "$RELEASE/SHA256SUMS" &&
      sha256sum -c --ignore-missing SHA256SUMS && tar -xzf "$ETCD.tar.gz" || true
    # Any command that fetches your newest backup will do, if it keeps the file's time, as -R does.
    - curl -fsSLR --max-time 1200 -o backup.db "$BACKUP_URL" || true
    - npx --no -- crucible nightly "etcd:$ETCD/etcd" --name prod --etcd-flags "$FLAGS" --backup backup.db --observe "$MEMBERS" --memory-limit 4GiB --minutes 135 --report-url "$CI_JOB_URL/artifacts/file/public/index.html"
  cache: { key: nights, paths: [nights], when: always }
  artifacts: { paths: [public, nights], access: developer, when: always, expire_in: 7 days }
