#!/usr/bin/env bash
# One transaction deletes all keys from "a" on, and puts "a" (etcd-io/etcd#22445). It needs curl.
# With --control, the range ends at "b", and etcd rejects the transaction.
source "$(dirname "$0")/common.sh"

# In base64, YQ== is "a", Yg== is "b", and AA== is "\0".
range_end=AA==
[ "${1:-}" != --control ] || range_end=Yg==

start_etcd 1
await_servers 1
ctl 1 put a 1 >/dev/null || give_up 'a put failed'
response=$(curl --silent --noproxy '*' "http://$(client_address 1)/v3/kv/txn" --data '{
  "success": [
    { "request_delete_range": { "key": "YQ==", "range_end": "'$range_end'" } },
    { "request_put": { "key": "YQ==", "value": "YQ==" } }
  ]
}')

case $response in
  *'duplicate key'*) echo 'etcd rejects the transaction' ;;
  *'"succeeded":true'*) echo 'etcd changes one key twice in one revision' && exit 1 ;;
  *) give_up "the response was $response" ;;
esac
