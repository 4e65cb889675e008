#!/usr/bin/env bash
# A backup's reader stops, and the member is defragmented. It needs curl.
# With --control, the backup is canceled before the defragmentation.
source "$(dirname "$0")/common.sh"
url=http://$(client_address 1)

start_etcd 1
await_servers 1
# The backup must be larger than the buffers of the connection.
for i in {1..40}; do
  head -c 1000000 /dev/zero | tr '\0' x | ctl 1 put "key$i" >/dev/null || give_up 'a put failed'
done

# curl blocks after its first bytes, because nobody reads this pipe.
mkfifo backup
start 2 curl --silent --noproxy '*' --data '{}' --output backup "$url/v3/maintenance/snapshot"
sleep 2
kill -0 "${pids[2]}" || give_up 'the backup has ended'
ctl 1 put a 1 >/dev/null || give_up 'the backup alone stops writes'
[ "${1:-}" != --control ] || kill_servers 2

ctl 1 defrag >/dev/null 2>&1 || echo 'the defragmentation timed out'
code=0
for request in 'put a 2' 'get a' 'get a --consistency=s' 'endpoint status'; do
  ctl 1 $request >/dev/null 2>&1 && continue
  echo "no response to: $request"
  code=1
done

[ "${1:-}" = --control ] || kill_servers 2
await_servers 1
echo 'm1 serves after the backup has ended'
exit "$code"
