#!/usr/bin/env bash
# Reads keys that do not exist through the gRPC proxy, and prints its live heap after each round.
# It needs curl. With --control, every round reads the same keys.
source "$(dirname "$0")/common.sh"

start_etcd 1 --max-txn-ops 1000
await_servers 1
start 2 etcd grpc-proxy start --endpoints "$(client_address 1)" --enable-pprof \
  --listen-addr "$(client_address 2)" --advertise-client-url "$(client_address 2)"
await_servers 2

# The proxy caches the reads of a transaction too, and one etcdctl for each key would be slow.
read_10000_keys() {
  for batch in {1..10}; do
    { echo; seq -f "get $1-$batch-%g" 1000; echo; echo; } | ctl 2 txn >/dev/null ||
      give_up 'a transaction failed'
  done
}

for round in {1..4}; do
  prefix=round$round
  [ "${1:-}" != --control ] || prefix=same
  read_10000_keys "$prefix"
  heap[round]=$(live_heap_bytes 2) || exit
  echo "after $((round * 10)),000 reads: $((heap[round] / 1000)) kB"
done

# The first round has filled the cache, which holds 2,048 responses.
bytes_per_read=$(((heap[4] - heap[1]) / 30000))
echo "the proxy keeps $bytes_per_read bytes for each read"
[ "$bytes_per_read" -lt 100 ] || exit 1
