#!/usr/bin/env bash
# The Dockerfile's build from source, which BUILD_PROFILE and PGO select. Usage: compile.sh DIRECTORY
set -euo pipefail
out=$(realpath --canonicalize-missing "${1:?usage: compile.sh DIRECTORY}")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib
source deploy/image/lib.sh

arguments=(build --locked --workspace --bin messenger)
case ${BUILD_PROFILE:-release},${PGO:-0} in
  dev,0) mode=run directory=debug build=(cargo "${arguments[@]}") ;;
  release,0) mode=release directory=release build=(.ci/release-cargo "${arguments[@]}" --release) ;;
  release,1) mode=release directory=release build=(node/scripts/pgo.sh) ;;
  *) echo "error: BUILD_PROFILE must be dev or release, and PGO must be 0 or 1; PGO=1 requires release" >&2 && exit 2 ;;
esac
.ci/setup "$mode"
.ci/web
"${build[@]}"
stage_image "$CARGO_TARGET_DIR/$directory/messenger" "$out"
