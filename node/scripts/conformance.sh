#!/usr/bin/env bash
# Starts a cluster and tests it against its own OpenAPI document.
#
#   node/scripts/conformance.sh [MESSENGER_BINARY [PART...]]
#
# The parts, all of which run by default:
#
#   go       A generated Go client and the Go examples of the documentation send messages (go.sh). It needs only Go and curl.
#   clients  Generated clients in other languages send messages (clients.sh).
#   routes   Schemathesis (https://schemathesis.readthedocs.io) sends valid and invalid requests to every route, once with random ids
#            and once with existing ones. Every response must be described, and none may be a 5xx.
#
# SECONDS_EACH=120  SEED=1  CONFORMANCE_DIR=.conformance  BASE_PORT=17501  MESSENGER_TOOLS=~/.cache/messenger/tools
set -euo pipefail

messenger=$(realpath "${1:-${MESSENGER:-messenger}}")
parts=("${@:2}")
((${#parts[@]})) || parts=(go clients routes)
for part in "${parts[@]}"; do
  [[ $part =~ ^(go|clients|routes)$ ]] || { echo "conformance: unknown part $part; use go, clients or routes" >&2; exit 2; }
done
selected() { [[ " ${parts[*]} " == *" $1 "* ]]; }
seconds=${SECONDS_EACH:-120}
seed=${SEED:-1}
dir=${CONFORMANCE_DIR:-.conformance}
base_port=${BASE_PORT:-17501}
# Not the node that leads everything: the second of three.
server=http://127.0.0.1:$((base_port + 1))
scripts=$(dirname "$(realpath "$0")")
export MESSENGER_TOOLS=${MESSENGER_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/messenger/tools}
export SCHEMATHESIS_HOOKS=$scripts/conformance_hooks.py

mkdir -p "$dir"
dir=$(realpath "$dir")
rm -rf "$dir/data"
# What an earlier run was told is no news of this one.
: >"$dir/dev.log"

"$messenger" dev --data "$dir/data" --base-port "$base_port" >"$dir/dev.log" 2>&1 &
cluster=$!
stop() { kill -TERM "$cluster" 2>/dev/null || true; wait "$cluster" 2>/dev/null || true; }
trap stop EXIT
trap 'exit 130' INT TERM
until grep -q "nodes are ready" "$dir/dev.log"; do
  kill -0 "$cluster" 2>/dev/null || { cat "$dir/dev.log" >&2; exit 1; }
  sleep 0.2
done

status=0
# Runs a part's script. Status 2 means that a required program is missing.
run() {
  local result=0
  "$scripts/$1.sh" "$server" "$messenger" "$dir/data" "$dir/$1" || result=$?
  ((result != 2)) || exit 2
  ((result == 0)) || status=1
}
# The nodes use ports from the base port, and 100 and 200 above it.
if selected go; then TOKEN_PORT=$((base_port + 50)) run go; fi
if selected clients; then run clients; fi
selected routes || exit "$status"
"$scripts/clients.sh" install

token=$("$messenger" token alice --device phone --data "$dir/data")
post() {
  curl -sS --fail-with-body -X POST "$server$1" -H "Authorization: Bearer $token" -H 'Content-Type: application/json' \
    -H "Idempotency-Key: $RANDOM$RANDOM" -d "$2"
}
first_id() { python3 -c 'import json, sys; print(json.load(sys.stdin)["id"])'; }
thread=$(post /v1/threads '{"type": "GROUP", "participants": ["bob", "carol"], "title": "conformance"}' | first_id)
message=$(post "/v1/threads/$thread/messages" '{"client_seq": 1, "ciphertext": "aGVsbG8="}' | first_id)

check() {
  local name=$1
  shift
  echo "conformance: $name"
  # Where it keeps what it finds.
  cd "$dir"
  "$MESSENGER_TOOLS/python/bin/st" --config-file "$dir/$name.toml" run "$server/v1/openapi.json" \
    --header "Authorization: Bearer $token" --checks all \
    --phases examples,coverage,fuzzing --continue-on-failure --max-time "$seconds" --seed "$seed" --warnings off "$@"
}
# Invalid data can exceed the size limit of the body (413) or of the path and headers (431). Valid data can reuse an idempotency key.
cat >"$dir/unknown.toml" <<TOML
[checks]
negative_data_rejection.expected-statuses = ["400", "401", "403", "404", "405", "406", "409", "413", "415", "422", "428", "429", "431"]
positive_data_acceptance.expected-statuses = ["2xx", "3xx", "401", "403", "404", "409", "412", "422", "429", "5xx"]
TOML
cp "$dir/unknown.toml" "$dir/known.toml"
cat >>"$dir/known.toml" <<TOML
[parameters]
"path.thread_id" = "$thread"
"path.message_id" = "$message"
"path.user_id" = "bob"
"path.device_id" = "phone"
TOML
# A plain GET of the WebSocket's path is always 426, whatever else is wrong with it. A long poll would use up the time.
check unknown --exclude-path /v1/realtime --exclude-path /v1/events || status=1
check known --exclude-path /v1/realtime --exclude-path /v1/events --exclude-operation-id deleteDevice || status=1
exit "$status"
