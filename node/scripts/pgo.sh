#!/usr/bin/env bash
# Profile-guided release build: a binary that counts what it runs, a minute of load on a local cluster of it, and a binary that the
# compiler arranges by the counts. It is where `make release` leaves its own.
#
#   make release-pgo
#
# BASE_PORT=17601
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib

target=$CARGO_TARGET_DIR
mkdir -p "$target/pgo"
dir=$(cd "$target/pgo" && pwd)
port=${BASE_PORT:-17601}
servers="http://127.0.0.1:$port,http://127.0.0.1:$((port + 1)),http://127.0.0.1:$((port + 2))"
say() { echo "pgo: $*" >&2; }

host=$(rustc -vV | sed -n 's/^host: //p')
profdata=$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata
if ! [ -x "$profdata" ] && ! rustup component add llvm-tools; then
  say "llvm-profdata not found; install Rust's llvm-tools component (rustup component add llvm-tools)"
  exit 2
fi

# Compiles the workspace's crates with one more flag, so that what they stand on is not compiled again. Cargo tells wrappers apart by
# name, and notices itself when a profile changed.
build() {
  local wrapper=$dir/$1
  cat >"$wrapper" <<EOF
#!/bin/sh
rustc=\$1
shift
for argument; do
  # What runs while it is built is not counted.
  case \$argument in build_script_* | proc-macro) exec "\$rustc" "\$@" ;; esac
done
exec "\$rustc" "\$@" "$2"
EOF
  chmod +x "$wrapper"
  RUSTC_WORKSPACE_WRAPPER=$wrapper .ci/release-cargo build --locked --release --workspace --bin messenger
}

rm -rf "${dir:?}/counts" "$dir/data"
build count "-Cprofile-generate=$dir/counts"
# Nobody is to install it.
mv "$target/release/messenger" "$dir/messenger"

pid=
stop() {
  [ -z "$pid" ] || { kill -TERM "$pid" 2>/dev/null || true; wait "$pid" || true; }
  pid=
}
trap stop EXIT
trap 'exit 130' INT TERM
"$dir/messenger" dev --nodes 3 --shards 6 --data "$dir/data" --base-port "$port" >"$dir/dev.log" 2>&1 &
pid=$!

# The load's own counts are not used.
load() {
  say "bench $*"
  LLVM_PROFILE_FILE="$dir/load.profraw" "$dir/messenger" bench "$@" --server "$servers" --data "$dir/data" --wait 60s --warmup 1s >&2 \
    || { say "the benchmark failed; cluster log:"; tail -20 "$dir/dev.log" >&2; exit 1; }
}
load send --transport rest --clients 64 --seconds 15s
load send --transport rest --clients 256 --seconds 8s
load send --transport socket --clients 64 --in-flight 16 --seconds 8s
load deliver --rate 300 --seconds 8s
load fan-out --seconds 8s
stop

"$profdata" merge -o "$dir/messenger.profdata" "$dir"/counts/*.profraw
build use "-Cprofile-use=$dir/messenger.profdata"
rm -rf "${dir:?}/counts" "$dir/data" "$dir/messenger" "$dir/load.profraw"
say "built $target/release/messenger"
