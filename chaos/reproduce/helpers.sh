# The rest of this file is the same for every defect.

conclude() { echo; echo "$2"; exit "$1"; }
give_up() { check_crash; conclude 2 "INCONCLUSIVE: $1"; }
repeat() { yes "$1" 2>/dev/null | head -n "$2" | tr -d '\n'; }
field() { grep -oE "\"$1\": ?\"[^\"]*" <<<"$response" | head -n 1 | cut -d '"' -f 4; }
is_served() { [[ $response && ! $response =~ ^(\{\"(error|code)\"|Error|no\ response|Not\ F|404) ]]; }
show() { printf '%.300s\n' "$1" | tr -d '\000-\011\013-\037'; }

# start MEMBER [DIRECTORY COMMAND...]: without a command, the member runs its last one again.
start() {
  [ $# -gt 1 ] && printf 'cd %q && exec env %s' "$2" "$(printf '%q ' "${@:3}")" >"$DIR/$1.sh"
  echo "start $1"
  mkdir -p -m 700 "$DIR/$1"
  in_group "$1.member" bash "$DIR/$1.sh" >>"$DIR/$1.log" 2>&1
}
in_group() { set -m; "${@:2}" </dev/null & set +m; echo $! >"$DIR/$1"; disown; }
is_running() { kill -0 "$(<"$1")" 2>/dev/null; }
wipe() { rm -rf "${DIR:?}/$1"; }

signal() {
  kill "-$2" -- "-$(<"$DIR/$1.member")" 2>/dev/null
  echo "SIG$2 to $1"
  case $2 in STOP | CONT) return ;; esac
  local end=$((SECONDS + 10))
  while is_running "$DIR/$1.member"; do
    [ $SECONDS -ge $end ] && kill -KILL -- "-$(<"$DIR/$1.member")"
    sleep 0.05
  done
  rm "$DIR/$1.member"
}

# request MEMBER ARGUMENT...: prints the response. The caller may set `token` and `seconds`.
request() {
  local port=$1_client limit=${seconds:-60}
  if [ "$CLIENT" = curl ]; then
    printf %s "$3" | curl -q -sN --noproxy '*' -m "$limit" -H Expect: -H "Authorization: $token" \
      --data-binary @- "http://127.0.0.1:${!port}/v3/$2" || echo 'no response'
    return
  fi
  local run=(etcdctl "--endpoints=127.0.0.1:${!port}" "--command-timeout=${limit}s" -w json)
  if [ "$2" = txn ]; then printf '%s\n' "${@:3}" | "${run[@]}" txn; else "${run[@]}" "${@:2}"; fi \
    2>"$DIR/error" || sed -n 's/^Error: context deadline.*/no response/p; /^Error/p' "$DIR/error"
}
send() { show "$*"; response=$(request "$@"); show "  -> $response"; }

# must MEMBER ARGUMENT...: sends a request that the later steps depend on.
must() {
  local end=$((SECONDS + 20))
  until send "$@"; is_served; do
    [[ $SECONDS -lt $end && $response =~ unhealthy\ cluster|in\ sync\ with|not\ capable ]] ||
      give_up 'a request that prepares the defect has failed'
    sleep 1
  done
}

overflow() {
  for _ in {1..100}; do
    send "$@"
    [[ $response = *'space exceeded'* ]] && return
  done
  give_up 'the store did not run out of space'
}

# begin NUMBER MEMBER ARGUMENT...: sends a request in the background, until `finish` or `cancel`.
begin() { show "${*:2} &"; in_group "$1.job" request "${@:2}" >"$DIR/$1.out"; sleep 0.3; }
finish() {
  while is_running "$DIR/$1.job"; do sleep 0.05; done
  rm "$DIR/$1.job"
  response=$(<"$DIR/$1.out")
  show "  -> ${response:=no response}"
}
cancel() {
  local seen=nothing
  while [ "$seen" != "$(<"$DIR/$1.out")" ]; do seen=$(<"$DIR/$1.out"); sleep 1; done
  kill -KILL -- "-$(<"$DIR/$1.job")" 2>/dev/null
  finish "$1"
}

ready() {
  local end=$((SECONDS + 30)) read=(kv/range '{"key":"eA=="}')
  [ "$CLIENT" = curl ] || read=(get x)
  until response=$(seconds=2 request "$1" "${read[@]}")
    is_served || [[ $response =~ user\ name|learner|corrupt ]]; do
    check_crash
    [ $SECONDS -lt $end ] || give_up "$1 serves no reads"
    sleep 0.2
  done
  was_ready=yes
}
identify() {
  ready "$1"
  response=$(request "$1" maintenance/status {})
  printf -v "$1_id" %s "$(field member_id)"
}
lead() {
  local id=$1_id file
  identify "$1"
  for file in "$DIR"/*.member; do
    ready "$(basename "$file" .member)"
    request "$(basename "$file" .member)" maintenance/transfer-leadership "{\"targetID\":\"${!id}\"}"
  done >/dev/null
  echo "$1 leads"
}

# essence FIELDS: prints these fields of the responses on its input, whichever client wrote them.
essence() {
  tr -d '" ' | sed -E '/[Ee]vents:\[\{|reated:true|anceled:true/!s/([{,])revision:/\1head:/
    s/type:1/type:DELETE/g; s/,Canceled/,canceled/; s/CompactRevision/compact_revision/
    s/([{,]TTL:)[1-9][0-9]{0,8}([,}])/\1positive\2/' |
    grep -oE "[{,]($1):(\[[^]{]*\]|[^],{}[]+)" | cut -c 2- | grep -vE ':(0|false)$' |
    awk '!/^head:/ || $0 != last { print } { last = $0 }'
}

# defect_if RESPONSE...: the defect needs the last response to equal this, except in ids and terms.
defect_if() {
  local order=cat fields='key|value|lease|(create|mod|compact)_revision|version|count|more|deleted'
  fields+='|succeeded|type|canceled|TTL|keys|users|roles|permType|range_end|enabled|alarm|hash'
  case $1 in
    *'"members"'*) fields='isLearner|peerURLs' order=sort ;;
    *'"leases"'*) fields=ID order=sort ;;
  esac
  [[ $* = *'"header"'* ]] && fields+='|head'
  [ "$COMPARE" = outcomes ] && fields=canceled
  is_served && [ "$(essence "$fields" <<<"$response" | $order)" = \
    "$(printf '%s\n' "$@" | essence "$fields" | $order)" ] || differs "$*"
}
defect_if_error() { [[ ${response//\\\"/\"} = *"$1"* ]] || differs "$1"; }
differs() {
  show "With the defect: $1"
  check_crash
  [ "$response" = 'no response' ] && give_up 'the decisive request got no response'
  conclude 0 'NOT REPRODUCED: the last response differs from the one with the defect'
}

check_crash() {
  local file log
  for file in "$DIR"/*.member; do
    is_running "$file" && continue
    log=${file%.member}.log
    grep -aE -m 1 -A 14 '^panic|^fatal|"fatal"| C \| ' "$log" || tail -n 5 "$log"
    [ "${CRASH+set}" ] && [ "$CRASH$was_ready" ] && grep -qaF -- "$CRASH" "$log" &&
      conclude 1 'REPRODUCED: a member crashed'
    conclude 2 'INCONCLUSIVE: a member exited for another reason'
  done
}

clean_up() {
  for file in "$DIR"/*.member "$DIR"/*.job; do kill -KILL -- "-$(<"$file")"; done 2>/dev/null
  sleep 0.1
  rm -rf "$DIR"
}

shopt -s nullglob
BINARY=${1:-$BINARY} token='' seconds='' response='' was_ready=''
# These variables could point a member or a client at a real cluster and its data.
export -n token $(compgen -e | grep -E "$STORE_VARIABLES")
[ "$ETCD_UNSUPPORTED_ARCH" ] && export ETCD_UNSUPPORTED_ARCH
for program in "$BINARY" "$CLIENT"; do
  command -v "$program" >/dev/null || conclude 2 "INCONCLUSIVE: $program was not found"
done
for port in $PORTS; do
  (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null &&
    conclude 2 "INCONCLUSIVE: port $port is in use; list other ports in the variable PORTS"
done
DIR=$(mktemp -d) || exit 2
trap clean_up EXIT
trap 'exit 2' INT TERM HUP

steps
[ "${CRASH+set}" ] || conclude 1 'REPRODUCED: the responses are those with the defect'
for _ in {1..15}; do sleep 0.2; check_crash; done
conclude 0 'NOT REPRODUCED: no member crashed'
