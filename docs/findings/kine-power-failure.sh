#!/usr/bin/env bash
# kine acknowledges 20 writes to SQLite on real ext4, and loses power. It needs root.
# With --control, SQLite syncs each commit.
source "$(dirname "$0")/common.sh"

# Without an endpoint, kine uses SQLite with its default settings, in the folder db.
flags=(--listen-address "$(client_address 1)" --metrics-bind-address 0)
if [ "${1:-}" = --control ]; then
  flags+=(--endpoint 'sqlite://./state.db?_journal_mode=WAL&_busy_timeout=30000&_synchronous=FULL')
fi

start_kine() {
  start 1 env --chdir disk1 kine "${flags[@]}"
  await_servers 1
}

# This is the transaction with which Kubernetes creates an object.
create() { printf 'mod("%s") = "0"\n\nput %s value\n\n\n' "$1" "$1" | ctl 1 txn | grep -q SUCCESS; }

mount_ext4 disk1
start_kine
sync -f disk1
for i in {1..20}; do create "/objects/$i" || give_up 'a write failed'; done
kill_servers 1
cut_power

start_kine
count=$(count_keys 1 /objects/) || exit
echo "kine has $count of 20 acknowledged keys"
[ "$count" = 20 ] || exit 1
