# Shared by the scripts in this folder, which need bash and etcdctl, but not raft-crucible.
# Each exits with 1 if it shows its defect, 0 if it does not, and 2 if it could not test.
#
# Servers listen only on 127.0.0.1. Server N takes the ports PORT + N and PORT + 10 + N.
set -u
export ETCDCTL_API=3
base_port=${PORT:-11400}
declare -A pids

give_up() {
  echo "could not test: $1" >&2
  exit 2
}

client_address() { echo "127.0.0.1:$((base_port + $1))"; }
peer_url() { echo "http://127.0.0.1:$((base_port + 10 + $1))"; }
is_listening() { (: <"/dev/tcp/127.0.0.1/$((base_port + $1))") 2>/dev/null; }

# ctl N ARGUMENT...: runs etcdctl on server N.
ctl() { etcdctl --endpoints "$(client_address "$1")" "${@:2}"; }

# count_keys N PREFIX: prints how many keys server N has. A failed read must not count as a loss.
count_keys() {
  local keys
  keys=$(ctl "$1" get "$2" --prefix) || give_up "a read at server $1 failed"
  grep -c "^$2" <<<"$keys" || true
}

# start N COMMAND...: starts server N, whose output goes to N.log.
start() {
  # The scripts write and crash, so they must never reach a server that they did not start.
  is_listening "$1" && give_up "$(client_address "$1") is in use; set PORT"
  "${@:2}" >"$1.log" 2>&1 &
  pids[$1]=$!
}

# start_etcd N FLAG...: starts member N on diskN/data, under the command in `wrapper` if it is set.
wrapper=()
start_etcd() {
  local client peer
  client=http://$(client_address "$1")
  peer=$(peer_url "$1")
  start "$1" "${wrapper[@]}" etcd --name "m$1" --data-dir "disk$1/data" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" "${@:2}"
}

# serves N: waits for a read at server N, and fails if the server exits or takes too long.
serves() {
  for _ in {1..60}; do
    kill -0 "${pids[$1]}" 2>/dev/null || return 1
    is_listening "$1" && ctl "$1" --command-timeout 1s get /ready >/dev/null 2>&1 && return
    sleep 0.5
  done
  return 1
}

await_servers() {
  local n
  for n; do serves "$n" || give_up "server $n does not serve: $(tail -n 1 "$n.log")"; done
}

kill_servers() {
  local n
  for n; do
    kill -9 "${pids[$n]}"
    wait "${pids[$n]}"
    unset "pids[$n]"
  done 2>/dev/null
}

# live_heap_bytes N: prints the size of server N's heap after a garbage collection.
live_heap_bytes() {
  curl --silent --noproxy '*' "http://$(client_address "$1")/debug/pprof/heap?gc=1&debug=1" |
    sed -n 's/^# HeapAlloc = //p' | grep . || give_up "server $1 has no heap profile"
}

# mount_ext4 FOLDER: mounts a new ext4 image with default options, which needs root.
mount_ext4() {
  mkdir "$1" && truncate -s 512M disk.img && mkfs.ext4 -q disk.img && mount -o loop disk.img "$1" ||
    give_up 'an ext4 image needs root, mkfs.ext4 and a loop device'
  mounted=$1
}

# A copy of the mounted image has every block that ext4 sent to the device, and no cached one.
cut_power() {
  cp --sparse=always disk.img after.img && umount "$mounted" && mv after.img disk.img &&
    mount -o loop disk.img "$mounted" || give_up 'the copy of the image was not mounted'
}

clean_up() {
  kill_servers "${!pids[@]}"
  [ -z "$mounted" ] || umount "$mounted"
  rm -rf "$scratch"
}

mounted=
scratch=$(mktemp -d) && cd "$scratch" || give_up 'no temporary directory'
# Bash would otherwise go on if etcdctl handles a Ctrl-C by itself.
trap 'exit 130' INT
trap clean_up EXIT
