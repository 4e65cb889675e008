#!/usr/bin/env bash
# Overwrites one key 400 times with 1 MB, compacts its history, and reads the live heap.
# It needs curl, and etcd 3.6 or newer. With --control, the Raft log keeps fewer entries.
source "$(dirname "$0")/common.sh"

flags=()
[ "${1:-}" != --control ] || flags=(--snapshot-count 10 --snapshot-catchup-entries 10)
start_etcd 1 --enable-pprof "${flags[@]}"
await_servers 1

head -c 1000000 /dev/zero | tr '\0' x >value
for _ in {1..400}; do ctl 1 put key <value >/dev/null || give_up 'a put failed'; done
ctl 1 compact --physical 401 >/dev/null || give_up 'the compaction failed'

bytes=$(live_heap_bytes 1) || exit
echo "1 MB of data takes $((bytes / 1000000)) MB of live heap"
[ "$bytes" -lt 200000000 ] || exit 1
