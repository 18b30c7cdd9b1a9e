#!/usr/bin/env bash
# Builds the release binary with profile-guided optimization: compiles an instrumented binary, runs chat traffic on a local cluster of
# it, and compiles again with the recorded profile. The result is release/messenger in Cargo's target directory.
#
#   node/scripts/pgo.sh                 the whole build, as in `make release-pgo`
#   node/scripts/pgo.sh train BINARY    only the training loads, to test them with any binary
#
# BASE_PORT=17601  TRAIN_SECONDS=10  LLVM_PROFDATA=path  PGO_CARGO=.ci/release-cargo
set -euo pipefail
say() { echo "pgo: $*" >&2; }
fail() {
  say "error: $*"
  exit 1
}

trained=
if [ $# -gt 0 ]; then
  [[ $# -eq 2 && $1 = train && -x $2 ]] || fail "usage: $0 [train BINARY]"
  trained=$(realpath "$2")
fi
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib

mkdir -p "$CARGO_TARGET_DIR/pgo"
target=$(realpath "$CARGO_TARGET_DIR")
dir=$target/pgo
port=${BASE_PORT:-17601}
seconds=${TRAIN_SECONDS:-10}
# Clones share the directory.
exec 9>"$dir/lock"
flock --nonblock 9 || fail "another build is using $dir"

cluster=
stop_cluster() {
  [ -z "$cluster" ] || { kill -TERM "$cluster" 2>/dev/null || true; wait "$cluster" || true; }
  cluster=
}
trap stop_cluster EXIT
trap 'exit 130' INT TERM

# train BINARY: each process of the cluster writes its counts to $dir/counts when it exits. Those of the load generator are discarded.
train() {
  local binary=$1
  rm -rf "${dir:?}/counts" "$dir/data"
  # A node ends with _exit, which would skip the handler that writes the counts.
  cc -shared -fPIC -xc - -o "$dir/exit.so" <<<'void exit(int); void _exit(int status) { exit(status); }'
  LD_PRELOAD="$dir/exit.so" LLVM_PROFILE_FILE="$dir/counts/%p.profraw" \
    "$binary" dev --nodes 3 --shards 6 --data "$dir/data" --base-port "$port" >"$dir/dev.log" 2>&1 9>&- &
  cluster=$!
  local servers="http://127.0.0.1:$port,http://127.0.0.1:$((port + 1)),http://127.0.0.1:$((port + 2))"
  load() {
    # On a busy machine, a load can time out while it creates its threads.
    for _ in 1 2 3; do
      say "bench $*"
      LLVM_PROFILE_FILE="$dir/load.profraw" "$binary" bench "$@" --server "$servers" --data "$dir/data" >&2 && return
    done
    fail "a training load failed three times; see $dir/dev.log and the nodes' logs in $dir/data"
  }
  # chat SCALE OPTION...: pairs and groups, whose receivers acknowledge and read.
  chat() { load chat --wait 60s --warmup 1s --pairs "$((20 * $1 * seconds))" --groups "$(($1 * seconds))" "${@:2}"; }
  chat 10 --seconds "$((3 * seconds))s"
  chat 3 --seconds "${seconds}s" --transport socket
  chat 3 --seconds "${seconds}s" --senders 1
  # Without these, the compiler would optimize large groups and reads for size.
  load fan-out --members "$((25 * seconds))" --seconds "$((seconds / 2 + 1))s" --warmup 1s
  load read --messages "$((200 * seconds))" --threads "$((10 * seconds))" --reads "$((10 * seconds))"
  load inbox --threads "$((10 * seconds))" --reads "$((10 * seconds))"
  load search --messages "$((500 * seconds))" --queries "$((10 * seconds))" --rounds 0
  stop_cluster
  rm -rf "${dir:?}/data" "$dir/load.profraw"
}

if [ -n "$trained" ]; then
  train "$trained"
  exit
fi

# The tool must match the compiler's version of LLVM, so the system's is not used.
host=$(rustc -vV | sed -n 's/^host: //p')
profdata=${LLVM_PROFDATA:-$(rustc --print sysroot)/lib/rustlib/$host/bin/llvm-profdata}
if ! [ -x "$profdata" ] && [ -z "${LLVM_PROFDATA:-}" ]; then
  llvm=$(rustc -vV | sed -n 's/^LLVM version: //p')
  if ! { have rustup && rustup component add llvm-tools; }; then
    conda_tool llvm-tools "$llvm" llvm-profdata && profdata=$HOME/.cache/messenger/packages/usr/bin/llvm-profdata
  fi
fi
[ -x "$profdata" ] || fail "llvm-profdata was not found; run \`rustup component add llvm-tools\`, or set LLVM_PROFDATA"

# The flag must be in RUSTFLAGS. Cargo hashes most other settings into the names of symbols, and a profile applies only to functions
# with the same names. With --target, the flag does not affect build scripts and procedural macros.
built=$target/$host/release/messenger
build() {
  RUSTFLAGS="${RUSTFLAGS:-} $1" "${PGO_CARGO:-.ci/release-cargo}" build --locked --release --workspace --bin messenger --target "$host"
}

profile=$dir/messenger.profdata
# LLVM adds the counters early, so skipping LTO and late inlining does not change their names or positions. Do not also select LLVM's
# fast code generator (-fast-isel, -optimize-regalloc=0): at this optimization level, the resulting binary crashes.
quick=(-Clto=off -Clinker-plugin-lto=no -Cembed-bitcode=no -Cllvm-args=-inline-threshold=0 -Cllvm-args=-inlinehint-threshold=0)
build "-Cprofile-generate=$dir/counts ${quick[*]}"
# A new profile would make Cargo compile everything again, so it is kept while the binary and the loads are unchanged.
inputs="$(cat "$built" node/scripts/pgo.sh | cksum) $seconds"
if ! [ -s "$profile" ] || [ "$(cat "$dir/inputs" 2>/dev/null)" != "$inputs" ]; then
  rm -f "$dir/inputs"
  train "$built"
  nodes=$(grep -oP '  process \K\d+' "$dir/dev.log") || fail "$dir/dev.log lists no nodes"
  for node in $nodes; do
    [ -s "$dir/counts/$node.profraw" ] || fail "node process $node exited without writing its counts; see $dir/dev.log"
  done
  # With --sparse, functions that never ran, such as password hashing and image decoding, have no profile instead of a cold one.
  "$profdata" merge --sparse -o "$profile" "$dir"/counts/*.profraw
  rm -rf "${dir:?}/counts"
  echo "$inputs" >"$dir/inputs"
fi
build "-Cprofile-use=$profile"

# The compiler silently ignores a profile whose names do not match.
"$profdata" show --topn=1000 "$profile" | grep -oE '_(ZN|R)[^,; ]*messenger[^,; ]*' >"$dir/hottest" || true
grep -qaFf "$dir/hottest" "$built" || fail "the binary has none of the profile's hottest functions, so the profile was not applied"
install -D -m 0755 "$built" "$target/release/messenger"
say "built $target/release/messenger"
