#!/usr/bin/env bash
# Checks the Go examples of the documentation: the token endpoint in docs/apps/tokens.md, and the quick start in docs/apps/clients/go.md.
#
#   node/scripts/go.sh lint                          gofmt on both, and go vet on the token endpoint; needs no cluster or network
#   node/scripts/go.sh SERVER MESSENGER DATA WORK    also generates the client, vets and builds everything, and runs both examples
#
# SERVER is a node's URL, MESSENGER the binary, DATA the cluster's data directory, and WORK a directory that is replaced. To start a
# cluster too, run `node/scripts/conformance.sh MESSENGER go`. The token endpoint listens on TOKEN_PORT (17551). The generator and
# its runtime are pinned in node/scripts/clients/go. Exits with 2 if Go is missing, and with 1 if a check fails.
set -euo pipefail

root=$(realpath "$(dirname "$(realpath "$0")")/../..")
say() { echo "go: $*"; }
fail() { say "FAILED: $*" >&2; exit 1; }
for program in go gofmt; do
  command -v "$program" >/dev/null || { say "$program not found: this script requires Go 1.26 or later" >&2; exit 2; }
done

# block PAGE LANGUAGE: prints the page's code block in that language.
block() { awk -v language="$2" '/^```/ { inside = (substr($0, 4) == language); next } inside' "$root/$1"; }

# extract PAGE DIRECTORY: writes the page's Go block to DIRECTORY/main.go, and checks its formatting.
extract() {
  mkdir "$2"
  block "$1" go >"$2/main.go"
  [ -s "$2/main.go" ] || fail "$1 has no Go block"
  gofmt "$2/main.go" | diff -u "$2/main.go" - || fail "the Go block in $1 differs from the output of gofmt"
}

lint() {
  cp "$root"/node/scripts/clients/go/go.{mod,sum} .
  extract docs/apps/tokens.md endpoint
  extract docs/apps/clients/go.md quickstart
  go vet ./endpoint || fail "go vet on the Go block in docs/apps/tokens.md"
  local pinned
  pinned=$(awk '$1 == "github.com/oapi-codegen/oapi-codegen/v2" { print $2 }' go.mod)
  grep -q "oapi-codegen@$pinned\$" "$root/docs/apps/clients/go.md" || fail "docs/apps/clients/go.md does not install oapi-codegen $pinned"
  say "gofmt and go vet: ok"
}

if [ "$*" = lint ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  cd "$work"
  lint
  exit
fi
[ $# -eq 4 ] || fail "usage: go.sh lint | go.sh SERVER MESSENGER DATA WORK"

server=$1 messenger=$(realpath "$2") data=$(realpath "$3") work=$4 port=${TOKEN_PORT:-17551}
rm -rf "$work"
mkdir -p "$work/chat"
cd "$work"
lint

curl -sSf --max-time 60 "$server/v1/openapi.json" -o openapi.json || fail "cannot download the OpenAPI document"
block docs/apps/clients/go.md yaml >oapi-codegen.yaml
go tool oapi-codegen -config oapi-codegen.yaml openapi.json || fail "cannot generate the client"
go build -o bin/ ./... || fail "cannot build the client and the examples"
go vet ./... || fail "go vet on the client and the examples"
say "the generated client builds: ok"

CHAT_SECRET=$(sed -n 's/.*"secret": "\(.*\)".*/\1/p' "$data/keys/dev.json") PORT=$port bin/endpoint &
endpoint=$!
trap 'kill "$endpoint" 2>/dev/null || true' EXIT
trap 'exit 130' INT TERM
request_token() { curl -s --max-time 10 --retry 30 --retry-delay 1 --retry-connrefused "http://127.0.0.1:$port/?device=go" "$@"; }
alice=$(request_token --fail -H 'Authorization: demo') || fail "the token endpoint issued no token"
[ "$(request_token -H 'Authorization: unknown' -w '%{http_code}')" = 401 ] || fail "the token endpoint accepted an unknown session"
bob=$("$messenger" token bob --device go --data "$data")

# exchange TOKEN RECIPIENT TEXT LINE...: runs the quick start, which must print exactly these lines.
exchange() {
  local printed
  printed=$(CHAT_TOKEN=$1 timeout 120 bin/quickstart "$server" "$2" "$3") || fail "the quick start could not send to $2"
  diff -u <(printf '%s\n' "${@:4}") <(echo "$printed") || fail "the quick start printed other messages"
}
exchange "$alice" bob 'Hello, Bob' 'alice: "Hello, Bob"'
say "the cluster accepts the token endpoint's token: ok"
exchange "$bob" alice 'Hello, Alice' 'alice: "Hello, Bob"' 'bob: "Hello, Alice"'
# Alice has acknowledged the first message, so it must not be delivered to her again.
exchange "$alice" bob 'Grüße 👋' 'bob: "Hello, Alice"' 'alice: "Grüße 👋"'
say "the generated client sends, receives and acknowledges: ok"
