#!/bin/sh
# Tests an etcd like yours under faults, and compares it with the previous build. Needs WEBHOOK.
# Standard output gets only the result, as Markdown. Publish only the folder `public`: the runs and
# their logs in `nights` can hold a request that crashes etcd.
set -eu
name=prod
version=v3.6.17
flags='--snapshot-count=10000 --auto-compaction-mode=periodic --auto-compaction-retention=1h'
# The SHA-256 of the release's archive. If this is empty, the release's SHA256SUMS provides it.
sha256=
# A snapshot for a recovery drill, or a folder whose newest file is one. Empty: no drill.
backup=${1:-${BACKUP:-}}

: "${WEBHOOK:?set WEBHOOK to the URL of a chat webhook}"
etcd=etcd-$version-linux-amd64
from=${RELEASES:-https://github.com/etcd-io/etcd/releases/download}/$version
night=nights/$(date -u +%F)
accepted=nights/.accepted
export CRUCIBLE_CACHE="$accepted/records"
work=$(mktemp -d nightly.XXXXXX)
trap 'rm -rf "$work"' EXIT

fetch() { curl -fsSL --retry 2 --max-time 600 -o "$work/$1" "$from/$1" || { echo "for $1"; false; }; }

download() {
  fetch "$etcd.tar.gz" || return
  if [ -z "$sha256" ]; then
    fetch SHA256SUMS || return
    sha256=$(grep "[ */]$etcd\.tar\.gz" "$work/SHA256SUMS" | cut -c 1-64)
  fi
  actual=$(sha256sum <"$work/$etcd.tar.gz" | cut -c 1-64)
  [ "$actual" = "$sha256" ] || { echo "its SHA-256 is $actual, not ${sha256:-in SHA256SUMS}"; return 1; }
  tar -xzf "$work/$etcd.tar.gz" -C "$work" && rm -rf "$etcd" && mv "$work/$etcd" .
}

report() { npx --no -- crucible report nights --known known.yaml --out public "$@"; }

accept_build() {
  # Later nights go on comparing with the build before this one.
  if [ -x "$accepted/etcd" ]; then
    if cmp -s "$etcd/etcd" "$accepted/etcd" && [ "$flags" = "$(cat "$accepted/flags")" ]; then return; fi
    mkdir -p "$accepted/previous"
    cp "$accepted/flags" "$accepted/etcd" "$accepted/previous"
  fi
  echo "$flags" >"$accepted/flags"
  [ -n "$problem" ] || { cp "$etcd/etcd" "$accepted/new" && mv "$accepted/new" "$accepted/etcd"; }
}

# Each night has a new seed, and first replays the plans of the accepted and the earlier findings.
# Without etcd this still stores a run, so that the report shows the gap.
test_build() {
  npx --no -- crucible chaos "$@" --seed "$(date -u +%FT%T)" --known known.yaml --earlier nights \
    --baseline "accepted:$accepted" --name "$name" --target "etcd:$etcd/etcd" --etcd-flags "$flags" --out "$night"
}

drill() {
  [ ! -d "$backup" ] || backup=$backup/$(ls -tp "$backup" | grep -Ev '(/|\.(part|tmp|sha256|md5|log))$' | head -n 1)
  # Add your limits here, such as: --time-limit restore=5m,failover=5s --memory-limit 4GiB
  npx --no -- crucible rehearse "$backup" --from "etcd:$etcd/etcd" --etcd-flags "$flags" \
    --name "$name" --out "$night"
}

# Runs a command with its output in a log. The report sets the exit code, so the command must store a run.
store_run() {
  log=$night/$1 && shift
  earlier=$(readlink "$night/latest" || true)
  "$@" >"$log" 2>&1 || true
  [ "$(readlink "$night/latest" || true)" != "$earlier" ] || : "${problem:=$(tail -n 5 "$log")}"
}

did_not_run() {
  text="Nightly test of a temporary cluster, not of $name itself: did not run: $(echo "$1" | tr -s '\n ' ' ')"
  echo "$text"
  node -p 'JSON.stringify({ text: process.argv[1] })' "$text" |
    curl -fsS --max-time 10 -o /dev/null -H 'content-type: application/json' -d @- "$WEBHOOK" || true
  exit 2
}

problem=
[ -x "$etcd/etcd" ] || output=$(download 2>&1) || problem="the download of etcd $version failed: $output"
touch known.yaml
mkdir -p "$accepted" "$night"
is_first=
[ -x "$accepted/etcd" ] || { is_first=1 && echo "There is no accepted build yet, so this one is taken." >&2 && accept_build; }
[ -z "$backup" ] || store_run drill.log drill
# These two take a few minutes. They have their own deadline, since a search would use up their time.
store_run core.log test_build lag memory --quick --minutes 30
# After the search, it can take many runs to tell whether a failure repeats a known race.
store_run log test_build explore crashes kill partition rolling membership \
  --search-minutes "${MINUTES:-20}" --minutes "${MINUTES_MAX:-240}"
# A first build that gets no verdict, as with a misspelled flag, would block every later night.
[ -z "$is_first" ] || grep -Eqs '"verdict": ?"(ok|fail)"' "$night/latest/result.json" || rm -f "$accepted/etcd"
if [ -n "$problem" ]; then
  report >/dev/null 2>&1 || true
  did_not_run "$problem"
fi
find nights -mindepth 1 -maxdepth 1 -type d ! -name '.*' -mtime +30 -exec rm -r {} +
find nights -name history.jsonl -mtime +1 -delete
status=0
report --exit-code --only-new --show --webhook "$WEBHOOK" ${REPORT_URL:+--report-url "$REPORT_URL"} \
  2>"$work/log" || status=$?
cat "$work/log" >&2
[ "$status" -le 2 ] || did_not_run "its report failed: $(tail -n 5 "$work/log")"
[ "$status" -ne 0 ] || accept_build
exit "$status"
