#!/usr/bin/env bash
# Generates clients from a running cluster's OpenAPI document, builds them, and has each send a message and read it back. First
# Spectral and Redocly look at the documents.
#
#   node/scripts/clients.sh SERVER MESSENGER DATA WORK
#   node/scripts/clients.sh install    only installs the tools
#
# SERVER is a node's URL, MESSENGER the binary, DATA the cluster's data directory, WORK a directory to write to. The tools, pinned in
# node/scripts/clients, come from npm and PyPI, into MESSENGER_TOOLS (~/.cache/messenger/tools).
set -euo pipefail

scripts=$(dirname "$(realpath "$0")")/clients
tools=${MESSENGER_TOOLS:-${XDG_CACHE_HOME:-$HOME/.cache}/messenger/tools}
say() { echo "clients: $*"; }
missing=()
for program in node npm java python3; do command -v "$program" >/dev/null || missing+=("$program"); done
if ((${#missing[@]})); then
  say "${missing[*]} not found: this script requires Node.js 20, Java 11 and Python 3.11, or newer" >&2
  exit 2
fi

# Installed anew when what is pinned changes.
install() {
  local name=$1 list=$2
  shift 2
  cmp -s "$scripts/$list" "$tools/$name/installed" && return
  say "installing the packages in $list into $tools/$name"
  rm -rf "${tools:?}/$name"
  mkdir -p "$tools/$name"
  (cd "$tools/$name" && "$@")
  cp "$scripts/$list" "$tools/$name/installed"
}
with_npm() { cp "$scripts/package.json" . && npm install --silent --no-audit --no-fund --ignore-scripts; }
with_pip() { python3 -m venv . && bin/pip install --quiet --disable-pip-version-check -r "$scripts/requirements.txt"; }
install npm package.json with_npm
install python requirements.txt with_pip
[ "$*" != install ] || exit 0
server=$1 messenger=$2 data=$3 work=$4
npm=$tools/npm/node_modules/.bin python=$tools/python/bin

rm -rf "$work"
mkdir -p "$work"
cd "$work"
for document in openapi asyncapi; do curl -sSf "$server/v1/$document.json" -o "$document.json"; done

status=0
# Runs a step, whose output is only of interest when it fails.
step() {
  local what=$1
  shift
  if "$@" >step.log 2>&1; then say "$what: ok"; else
    status=1
    say "$what: FAILED"
    grep -v '^\[main\] INFO' step.log | tail -n 60 || true
  fi
}
token() { "$messenger" token alice --device "$1" --data "$data"; }
generate() { "$python/openapi-generator-cli" generate -i openapi.json "$@"; }

step "spectral" "$npm/spectral" lint --ruleset "$scripts/spectral.yaml" --fail-severity error openapi.json asyncapi.json
step "redocly" "$npm/redocly" lint --extends recommended openapi.json

ln -s "$tools/npm/node_modules" node_modules
echo '{ "type": "module" }' >package.json
compile() {
  "$npm/tsc" --target es2022 --module nodenext --strict --skipLibCheck --types node --outDir built "$1"
}
typescript() {
  "$npm/openapi-typescript" openapi.json -o api.d.ts && cp "$scripts/openapi_fetch.ts" . && compile openapi_fetch.ts &&
    node built/openapi_fetch.js "$server" "$(token openapi-fetch)" bob
}
typescript_fetch() {
  # The generator imports the model of the upload form, but by default does not write it.
  generate -g typescript-fetch -o typescript-fetch --global-property skipFormModel=false \
    --additional-properties=importFileExtension=.js &&
    cp "$scripts/typescript_fetch.ts" . && compile typescript_fetch.ts &&
    node built/typescript_fetch.js "$server" "$(token typescript-fetch)" bob
}
python_client() {
  # Without this setting, the generator omits resumable uploads.
  echo 'content_type_overrides: {application/offset+octet-stream: application/octet-stream}' >python-client.yaml
  PATH=$python:$PATH "$python/openapi-python-client" generate --path openapi.json --meta none --output-path httpx_client \
    --config python-client.yaml --fail-on-warning &&
    PYTHONPATH=. "$python/python" "$scripts/openapi_python_client.py" "$server" "$(token python-client)" bob
}
python_generator() {
  generate -g python -o python --package-name pydantic_client &&
    PYTHONPATH=python "$python/python" "$scripts/openapi_generator.py" "$server" "$(token openapi-generator)" bob
}
step "openapi-typescript sends" typescript
step "openapi-generator's typescript-fetch sends" typescript_fetch
step "openapi-python-client sends" python_client
step "openapi-generator's python sends" python_generator

step "openapi-generator's kotlin" generate -g kotlin -o kotlin
step "openapi-generator's swift6" generate -g swift6 -o swift
build() {
  local program=$1 directory=$2
  shift 2
  if command -v "$program" >/dev/null; then step "$directory builds" env -C "$directory" "$@"; else say "$directory: not built: $program is not installed"; fi
}
build gradle kotlin gradle --quiet compileKotlin
build swift swift swift build
exit "$status"
