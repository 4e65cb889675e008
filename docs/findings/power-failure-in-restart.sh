#!/usr/bin/env bash
# Builds the database file that a kill during a commit and a power failure during the restart can
# leave. It needs strace. The power failure is modelled: dd undoes the write of one meta page.
# With --control, the same page is lost before the restart has written anything.
source "$(dirname "$0")/common.sh"
command -v strace >/dev/null || give_up 'strace is missing'
database=$PWD/disk1/data/member/snap/db

# put_and_commit PREFIX: writes 40 keys in one transaction, which etcd commits within 100 ms.
# They fill all free pages, so afterwards only pages of the previous commit are free.
put_and_commit() {
  local value
  value=$(head -c 500 /dev/zero | tr '\0' x)
  { echo && printf "put %s $value\n" "$1"{1..40} && echo && echo; } | ctl 1 txn >/dev/null ||
    give_up 'a transaction failed'
  sleep 1
}

# The restart is killed at its first sync of the database, after it has written its first pages.
restart_until_first_sync() {
  local wrapper=(timeout 60 strace -f -P "$database" -e inject=fdatasync:signal=KILL)
  start_etcd 1
  wait "${pids[1]}" 2>/dev/null
  grep -q 'killed by SIGKILL' 1.log || give_up "strace killed nothing: $(tail -n 1 1.log)"
}

start_etcd 1
await_servers 1
put_and_commit a
head -c "$((2 * $(getconf PAGESIZE)))" "$database" >meta-pages
# A kill before the last sync of this commit leaves the same file, with its meta page unsynced.
put_and_commit b
kill_servers 1

[ "${1:-}" = --control ] || restart_until_first_sync
dd if=meta-pages of="$database" conv=notrunc status=none

start_etcd 1
if ! serves 1 2>/dev/null; then
  grep -m 1 '^panic' 1.log || give_up "m1 neither serves nor panics: $(tail -n 1 1.log)"
  echo 'm1 does not start'
  exit 1
fi
echo "m1 starts, and has $(ctl 1 get a c --keys-only | grep -c .) of 80 keys"
