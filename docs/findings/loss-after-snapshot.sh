#!/usr/bin/env bash
# A follower on real ext4 installs a snapshot, loses power, and then lacks committed keys.
# It needs root. With --control, member/snap is synced before the power fails.
source "$(dirname "$0")/common.sh"

start_members() {
  local n cluster="m1=$(peer_url 1),m2=$(peer_url 2),m3=$(peer_url 3)"
  for n; do start_etcd "$n" --initial-cluster "$cluster" --snapshot-count 20; done
}

has_installed_snapshot() {
  for _ in {1..3000}; do
    grep -q 'closed old backend' 3.log && return
    sleep 0.01
  done
  return 1
}

# m3 misses 60 writes. After a restart, the others have no log from before their last snapshot.
leave_m3_behind() {
  kill_servers 3
  sync -f disk3
  await_servers 1
  for i in {1..60}; do ctl 1 put "$prefix$i" value >/dev/null || give_up 'a put failed'; done
  kill_servers 1 2
  start_members 1 2
  await_servers 1 2
}

mount_ext4 disk3
start_members 1 2 3
await_servers 1 2 3

# The rename survives if ext4 happens to commit its journal in time, so one attempt proves no fix.
for attempt in {1..5}; do
  prefix=key$attempt/
  leave_m3_behind
  : >3.log
  start_members 3
  has_installed_snapshot || give_up 'm3 got no snapshot'
  kill_servers 3
  [ "${1:-}" != --control ] || sync disk3/data/member/snap
  cut_power

  start_members 3
  await_servers 3
  echo "after power failure $attempt:"
  for n in 1 2 3; do
    counts[n]=$(count_keys "$n" "$prefix") || exit
    echo "a linearizable read at m$n returns ${counts[n]} of 60 keys"
  done
  echo "alarms: [$(ctl 3 alarm list)]"
  [ "${counts[3]}" = 60 ] || exit 1
done
