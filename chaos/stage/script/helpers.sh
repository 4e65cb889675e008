# The rest of this file is the same for every defect.

conclude() { echo; echo "$2"; exit "$1"; }
give_up() { check_crash; conclude 2 "INCONCLUSIVE: $1"; }
repeat() { yes "$1" 2>/dev/null | head -n "$2" | tr -d '\n'; }
field() { grep -oE "\"$1\": ?\"?[^\",}]*" <<<"$response" | head -n 1 | sed -E 's/.*: ?"?//'; }
doubt() { doubts=${doubts:-$1}; }
show() { printf '%.300s\n' "$1" | tr -d '\000-\011\013-\037'; }

# run DIRECTORY COMMAND...: the command may begin with variables.
run() { (mkdir -p "$1" && cd "$1" && exec env "${@:2}") >>"$DIR/.setup" 2>&1; }
# fill TEXT NAME VALUE...: fills in each {NAME} of the text, but no ${NAME}.
fill() {
  local text=${1//'${'/$'\1'}
  shift
  while [ $# -gt 0 ]; do
    while [[ $text = *"{$1}"* ]]; do text=${text%%"{$1}"*}${2//'{'/$'\2'}${text#*"{$1}"}; done
    shift 2
  done
  text=${text//$'\1'/'$'$'\2'}
  printf %s "$text" | tr '\2' '{'
}
configure() { mkdir -p "${1%/*}" && fill "${@:2}" >"$1"; }
with_binary() {
  local text=$(cat)
  [[ $BINARY = "$tested" || $text != *"$tested"* ]] ||
    text=${text%%"$tested"*}$(printf %q "$BINARY")${text#*"$tested"}
  printf %s "$text"
}
is_listening() { (: <"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
retry() {
  local end=$((SECONDS + 30))
  until "$@"; do
    check_crash
    [ $SECONDS -lt $end ] || { tail -n 5 "$DIR/.setup"; give_up 'the cluster is not ready'; }
    sleep 0.2
  done
}

# start MEMBER [DIRECTORY COMMAND...]: without a command, the member runs its last one again.
start() {
  (umask 077 && touch "$DIR/$1.sh" "$DIR/$1.log" && mkdir -p "$DIR/$1")
  [ $# -gt 1 ] && printf 'cd %q && exec env %s' "$2" "$(printf '%q ' "${@:3}")" >"$DIR/$1.sh"
  [[ $CONTROL && " $MEMBERS " = *" $1 "* ]] && control_command "$1" >"$DIR/$1.sh"
  echo "start $1"
  in_group "$1.member" bash "$DIR/$1.sh" >>"$DIR/$1.log" 2>&1
}
# With CONTROL=etcd, or another command that takes etcd's flags, that store replaces the members.
control_command() {
  local member cluster='' client=$1_client peer url=http://127.0.0.1
  for member in $MEMBERS; do peer=${member}_peer; cluster+=,$member=$url:${!peer}; done
  peer=$1_peer
  printf 'exec %s' "$CONTROL"
  printf ' %q' "--name=$1" "--data-dir=$DIR/$1" "--initial-cluster=${cluster#,}" \
    --{listen,advertise}-client-urls="$url:${!client}" \
    --{listen,initial-advertise}-peer-urls="$url:${!peer}"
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

# One self-signed certificate serves as the CA, and as that of each member.
make_certificates() {
  run "$DIR" openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=member -keyout .keyFile \
    -out .certFile -addext subjectAltName=IP:127.0.0.1,DNS:localhost &&
    cp "$DIR/.certFile" "$DIR/.caFile" || give_up 'openssl could not make a certificate'
}
# use_tls [CERTIFICATE KEY]: clients do not verify the members, which this script starts itself.
use_tls() {
  export -n CLIENT_CERT CLIENT_KEY
  [ "$CONTROL" ] || scheme=https
  [[ $1 && ! $CONTROL ]] || return
  (umask 077 && printf '%s\n' "$@" >"$DIR/.client")
  identity=(--cert "$DIR/.client" --key "$DIR/.client")
}

# request MEMBER ARGUMENT...: prints the response. The caller may set `token` and `seconds`.
request() {
  local port=$1_client limit=${seconds:-60}
  if [ "$CLIENT" = curl ]; then
    printf %s "$3" | curl -q -sNk --http1.1 --noproxy '*' -m "$limit" "${identity[@]}" -H Expect: \
      -H "Authorization: $token" --data-binary @- "$scheme://127.0.0.1:${!port}/v3/$2" ||
      echo 'no response'
    return
  fi
  # An old etcdctl sends "http://" as a part of the host's name, which strict servers reject.
  local endpoint=$scheme://127.0.0.1:${!port}
  local run=(etcdctl "--endpoints=${endpoint#http://}" "--command-timeout=${limit}s")
  run+=(-w json "${identity[@]}")
  [ $scheme = http ] || run+=(--insecure-transport=false --insecure-skip-tls-verify)
  # etcdctl prints nothing for a watch without events.
  [ "$2" = watch ] && echo '{}'
  if [ "$2" = txn ]; then printf '%s\n' "${@:3}" | "${run[@]}" txn; else "${run[@]}" "${@:2}"; fi \
    2>"$DIR/error" && return
  grep ^Error "$DIR/error" | grep -v 'context deadline' || echo 'no response'
}
send() { show "$*"; response=$(request "$@"); show "  -> $response"; }

# must MEMBER ARGUMENT...: sends a request that the later steps depend on. The caller may set
# `enough` to another condition on its response.
must() {
  local end=$((SECONDS + 20))
  until send "$@"; ${enough:-is_served}; do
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
  response=$(tr -d '\r' <"$DIR/$1.out" | sed '/^HTTP/,/^$/d')
  show "  -> ${response:=no response}"
}
cancel() {
  local seen=nothing
  while [ "$seen" != "$(<"$DIR/$1.out")" ]; do seen=$(<"$DIR/$1.out"); sleep 1; done
  kill -KILL -- "-$(<"$DIR/$1.job")" 2>/dev/null
  finish "$1"
}

# open NUMBER MEMBER PATH: opens a stream, until `cancel`. curl cannot add requests to one later.
open() { mkfifo "$DIR/$1.in"; in_group "$1.job" connect "$@" >"$DIR/$1.out"; }
connect() {
  local port=$2_client
  if [ $scheme = http ]; then
    exec 3<>"/dev/tcp/127.0.0.1/${!port}"
    post "$@" >&3 &
    cat <&3
  else
    openssl s_client -quiet -connect "127.0.0.1:${!port}" "${identity[@]/#--/-}" \
      < <(post "$@") 2>/dev/null
  fi
  echo 'the stream has ended'
}
# With HTTP/1.0 and a body that never ends, the gateway responds while it still reads.
post() {
  printf '%s\r\n' "POST /v3/$3 HTTP/1.0" 'Host: 127.0.0.1' ${token:+"Authorization: $token"} \
    'Content-Length: 1000000000' ''
  { cat; cat >/dev/null; } 0<>"$DIR/$1.in"
}
# write NUMBER REQUEST...: sends requests on a stream, and waits a while for a response.
write() {
  local seen=$(<"$DIR/$1.out")
  show "stream $*"
  printf %s "${@:2}" >"$DIR/$1.in"
  for _ in {1..20}; do sleep 0.1; [ "$seen" = "$(<"$DIR/$1.out")" ] || return; done
}
# pick_response N: keeps the Nth response of a stream that answers a request, or else its error.
pick_response() {
  local answer=$(grep -E '"(created|ID)":' <<<"$response" | sed -n "$1p")
  [ "$answer" ] || answer=$(grep -v '^{"result"' <<<"$response")
  response=${answer:-no response}
  show "  response $1: $response"
}
# pick_watch N: keeps what a stream delivered to the Nth watch that was created on it.
pick_watch() {
  response=$(awk -v n="$1" '
    { id = match($0, /"watch_id": ?"[^"]*/) ? substr($0, RSTART, RLENGTH) : "" }
    /"created":/ && ++count == n { own = id }
    count >= n && (id == own || !/^."result"/ || id ~ /-1/ && !/"created":/)' <<<"$response")
  while read -r; do show "  watch $1: $REPLY"; done <<<"$response"
}

serves_reads() {
  local read=(kv/range '{"key":"eA=="}')
  [ "$CLIENT" = curl ] || read=(get x)
  response=$(seconds=2 request "$1" "${read[@]}")
  is_served || [[ $response =~ user\ name|learner|corrupt ]]
}
ready() { retry serves_reads "$1"; was_ready=yes; }
identify() {
  local status=(maintenance/status {})
  [ "$CLIENT" = curl ] || status=(endpoint status)
  ready "$1"
  response=$(request "$1" "${status[@]}")
  printf -v "$1_id" %s "$(field member_id)"
}
# lead MEMBER OTHER...
lead() {
  local id=$1_id other move
  identify "$1"
  move=(maintenance/transfer-leadership "{\"targetID\":\"${!id}\"}")
  [ "$CLIENT" = curl ] || move=(move-leader "$(printf %x "${!id}")")
  for other in "${@:2}"; do ready "$other"; request "$other" "${move[@]}"; done >/dev/null
  # A store that cannot transfer its leadership elects again when its leader is restarted.
  for _ in {1..8}; do
    leads "$1" && { echo "$1 leads"; return; }
    for other in "${@:2}"; do
      leads "$other" || continue
      signal "$other" KILL
      retry has_other_leader "$1" "$other"
      start "$other"
      ready "$other"
      break
    done
  done
  doubt "$1 did not become the leader"
}
leads() { identify "$1"; [[ $(field leader) =~ [1-9] && $(field leader) == "$(field member_id)" ]]; }
has_other_leader() {
  local old=$2_id
  identify "$1"
  [[ $(field leader) != "${!old}" && $(field leader) =~ [1-9] ]]
}

# essence FIELDS: prints these fields of the responses on its input, whichever client wrote them.
essence() {
  tr -d '" ' | sed -E '/[Ee]vents:\[\{|reated:true|anceled:true/!s/([{,])revision:/\1head:/
    s/type:1/type:DELETE/g; s/,Canceled/,canceled/; s/CompactRevision/compact_revision/
    s/([{,]TTL:)[1-9][0-9]{0,8}([,}])/\1positive\2/' |
    grep -oE "[{,]($1):(\[[^]{]*\]|[^],{}[]+)" | cut -c 2- | grep -vE ':(0|false)$' |
    awk '!/^head:/ || $0 != last { print } { last = $0 }'
}

# The conditions on the last response.

is_served() {
  local first=${response%%$'\n'*}
  [[ $first =~ ^(\{|compacted) && $response != *'no response' ]] &&
    [[ ! $first =~ ^\{\"(error|code)\"|\"created\":\ ?true.*\"canceled\" ]]
}
has_values() {
  is_served && [ "$(essence 'key|value' <<<"$response")" = "$(essence 'key|value' <<<"$1")" ]
}
lacks_values() { is_served && ! has_values "$1"; }
has_error() { [[ ${response//\\\"/\"} = *"$1"* ]]; }
is_store_error() { ! is_served && [[ $response =~ (etcdserver|auth|mvcc|grpc):\  ]]; }
# is_rejected TEXT...: the store has decided against the request, with one of these errors.
is_rejected() {
  local text undecided='timed out|leader|token|is old|capable|stopped|many requests|supported'
  is_store_error && [[ ! $response =~ $undecided ]] || return
  for text; do has_error "$text" && return; done
}
# is_answer: the store has served the request, or has rejected it for a fault of the request itself.
is_answer() {
  local codes='"(grpc_)?code": ?(2|3|6|7|9|11|12),' undecided='timed out|context |is old'
  undecided+='|server: (no|not) leader|leader change|auth token|capable|stopped|many requests'
  undecided+='|unhealthy|in sync with|for learner|Not Implemented|unknown (method|service)'
  is_served || { { is_store_error || [[ $response =~ $codes ]]; } && [[ ! $response =~ $undecided ]]; }
}
is_understood() { is_served || is_store_error || has_error 'no response'; }

# matches RESPONSE...: the response equals these, except in ids and terms.
matches() {
  local order=cat fields=$CONTENTS
  case $1$response in
    *'"members"'*) fields='isLearner|peerURLs' order=sort_members ;;
    *'"leases"'*) fields=ID order=sort ;;
  esac
  [[ $* = *'"header"'* ]] && fields+='|head'
  is_served && [ "$(essence "$fields" <<<"$response" | $order)" = \
    "$(printf '%s\n' "$@" | essence "$fields" | $order)" ]
}
sort_members() { awk '{ printf "%s%s", /^peer/ ? "\n" : " ", $0 }' | sort; }
# has_events START EVENTS: a watch is open, has these events, and was told no wrong progress.
has_events() {
  ! grep -qvE '^\{("result"|"Header"|\})' <<<"$response" && matches "$2" &&
    sed -E 's/"prev_kv": ?\{[^}]*\}//g' <<<"$response" | essence 'mod_revision|head' |
    awk -F : -v last=$(($1 - 1)) '
      /^head/ { if ($2 < last) exit 1; progress = $2; next }
      { if ($2 <= progress) exit 1; last = $2 }'
}

# The verdict needs every `defect_if` to hold, or every `correct_if` and every `expect`.
defect_if() { "$@" && is_defect=${is_defect-yes} || is_defect=''; }
correct_if() { "$@" && is_correct=${is_correct-yes} || is_correct=''; }
expect() { "$@" || doubt 'a request that prepares the defect got an unexpected response'; }

# compare MEMBERS ARGUMENT...: sends one read to several members, and gives them time to agree.
compare() {
  local member first differs attempt
  for attempt in 1 2 3; do
    first='' differs=''
    for member in $1; do
      send "$member" "${@:2}"
      is_served || { correct_if false; return; }
      [[ $2 = kv/* || $2 = get ]] || response=${response/\"header\"/}
      matches "${first:=$response}" || differs=yes
    done
    [ "$differs" ] || { correct_if true; return; }
    doubt 'the members differed for a while'
    sleep "$attempt"
  done
  conclude 1 'REPRODUCED: the members give different responses'
}

# survive MEMBER...: a crash is absent only if these members still serve.
survive() {
  local member
  for _ in {1..15}; do sleep 0.2; check_crash; done
  for member; do ready "$member"; done
  correct_if true
}

# A member may also have crashed while it was stopped, or before it was started again.
check_crash() {
  local log pid
  local defects='^panic|^fatal|"fatal"| C \| |panicked at |panic serving |Observed a panic'
  defects+='|^WARNING: DATA RACE|^SUMMARY: [A-Za-z]+Sanitizer|:[0-9]+: runtime error: '
  for log in "$DIR"/*.log; do
    pid=${log%.log}.member
    if ! grep -aE -m 1 -A 14 "$defects" "$log"; then
      [ ! -e "$pid" ] || is_running "$pid" && continue
      tail -n 5 "$log"
    fi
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
tested=$BINARY
BINARY=${1:-$BINARY} token='' seconds='' enough='' response='' was_ready='' doubts='' missing=''
scheme=http identity=()
unset is_defect is_correct
[[ $BINARY = [^/]*/* ]] && BINARY=$PWD/$BINARY
for name in $NEEDS; do [ "${!name+set}" ] || missing+=" $name"; done
[ "$missing" ] && conclude 2 "INCONCLUSIVE: set these variables as in the test:$missing"
# These variables could point a member or a client at a real cluster and its data.
export -n token $(compgen -e | grep -E "$STORE_VARIABLES")
[ "$ETCD_UNSUPPORTED_ARCH" ] && export ETCD_UNSUPPORTED_ARCH
for program in "$BINARY" "$CLIENT"; do
  command -v "$program" >/dev/null || conclude 2 "INCONCLUSIVE: $program was not found"
done
for port in $PORTS; do
  is_listening "$port" &&
    conclude 2 "INCONCLUSIVE: port $port is in use; list other ports in the variable PORTS"
done
DIR=$(mktemp -d) || exit 2
# A database may switch to a user of its own, who must reach its directory.
chmod 711 "$DIR"
(umask 077 && touch "$DIR/.setup")
trap clean_up EXIT
trap 'exit 2' INT TERM HUP

steps
[[ $is_defect && ! $is_correct ]] && conclude 1 'REPRODUCED: the responses show the defect'
check_crash
[ "$doubts" ] && give_up "$doubts"
[[ $is_correct && ! $is_defect ]] && conclude 0 'NOT REPRODUCED: the store behaved correctly'
[ "${is_correct+set}" ] || give_up 'the responses differ, but the correct ones are not known'
give_up 'the responses show neither the defect alone nor the correct behaviour alone'
