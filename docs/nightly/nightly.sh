#!/bin/sh
# Downloads a release of etcd, and runs `crucible nightly` on it with this script's arguments.
set -eu
name=prod
version=v3.6.17
flags='--snapshot-count=10000 --auto-compaction-mode=periodic --auto-compaction-retention=1h'
# The client addresses of your cluster, and the memory of each member.
members=${MEMBERS:-10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379}
memory=4GiB
# The SHA-256 of the release's archive. If this is empty, the release's SHA256SUMS provides it.
sha256=

etcd=etcd-$version-linux-amd64
from=${RELEASES:-https://github.com/etcd-io/etcd/releases/download}/$version

download() (
  work=$(mktemp -d nightly.XXXXXX) && trap 'rm -rf "$work"' EXIT
  fetch() { curl -fsSL --retry 2 --max-time 300 "$from/$1"; }
  fetch "$etcd.tar.gz" >"$work/archive" || return
  : "${sha256:=$(fetch SHA256SUMS | grep "[ */]$etcd\.tar\.gz" | cut -c 1-64)}"
  echo "$sha256  $work/archive" | sha256sum -c >&2 || return
  tar -xzf "$work/archive" -C "$work" && rm -rf "$etcd" && mv "$work/$etcd" .
)

case ${1:--} in -*) ;; *) BACKUP=$1 && shift ;; esac
set -- --observe "$members" --memory-limit "$memory" \
  ${BACKUP:+--backup "$BACKUP"} ${REPORT_URL:+--report-url "$REPORT_URL"} \
  ${MINUTES:+--search-minutes "$MINUTES"} ${MINUTES_MAX:+--minutes "$MINUTES_MAX"} "$@"
set -- npx --no -- crucible nightly "etcd:$etcd/etcd" --name "$name" --etcd-flags "$flags" "$@"
if [ -x "$etcd/etcd" ] || download; then exec "$@"; fi
# Without its etcd, the command only reports that the night did not run.
echo "The download of etcd $version failed." >&2
"$@" || exit 2
