#!/usr/bin/env bash
# Builds the files of a release for this machine's architecture. DIRECTORY is replaced only after every part has been built.
# Usage: build.sh [OPTION...] BINARY DIRECTORY [PART...]; all parts by default.
#   --built-sdks  package the unoptimized wheel and jar of `.ci/sdks build` instead of compiling optimized ones
#   --debug       the same, and also accept a binary that is not portable, and compress less
set -euo pipefail
umask 022

fail() {
  echo "error: $*" >&2
  exit 1
}

all=(archive deb rpm image chart npm python maven sbom)
debug='' built_sdks='' gzip_level=9 rpm_payload=w6.xzdio
while [[ ${1:-} = --* ]]; do
  case "$1" in
    --built-sdks) built_sdks=1 ;;
    --debug)
      debug=1 built_sdks=1 gzip_level=1 rpm_payload=w.ufdio
      export DEB_COMPRESSION=none IMAGE_COMPRESSION=none DEB_LIBRARIES="libc6, libgcc-s1"
      ;;
    *) fail "unknown option $1" ;;
  esac
  shift
done
[ $# -ge 2 ] || fail "usage: $0 [--built-sdks] [--debug] BINARY DIRECTORY [PART...]"
[[ -f $1 && -x $1 ]] || fail "$1 is not an executable file"
binary=$(realpath "$1")
destination=$(realpath --canonicalize-missing "$2")
shift 2
[ $# -gt 0 ] || set -- "${all[@]}"
for part; do [[ " ${all[*]} " = *" $part "* ]] || fail "there is no part named $part; choose from: ${all[*]}"; done
if [ -e "$destination" ] && [ -n "$(ls -A "$destination")" ]; then
  if ! [ -f "$destination/SHA256SUMS" ] || [ -n "$(find "$destination" -mindepth 1 ! -name SHA256SUMS ! -name 'messenger[-_]*')" ]; then
    fail "$destination would be replaced, but contains files that are not from a release; choose another directory"
  fi
fi

cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib
CARGO_TARGET_DIR=$(realpath --canonicalize-missing "$CARGO_TARGET_DIR")
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
venv=$HOME/.cache/messenger/dist
machine=$(uname -m)
version=$(deploy/dist/version.sh)
name=messenger-$version-linux-$machine

reported=$("$binary" --version | sed -n 1p)
[[ "$reported " = "messenger $version "* ]] || fail "$binary reports '$reported', but the sources have version $version"
[ -n "$debug" ] || deploy/dist/portable.sh "$binary"
[[ -n $debug || ! -e .git || $reported != *"unknown commit"* ]] || fail "$binary names no commit; build it with make release, or set SOURCE_COMMIT"
deploy/dist/tools.sh "$@"

mkdir -p "${destination%/*}"
exec 8>"$destination.lock"
flock --nonblock 8 || fail "another build is writing $destination"
# The name is fixed, so that a build removes what a killed one left.
work=$destination.partial
out=$work/out
staged=$work/$name
rm -rf "$work"
trap 'rm -rf "$work"' EXIT
mkdir -p "$out"

stage_files() { [ -d "$staged" ] || deploy/dist/stage.sh "$binary" "$staged"; }

# write_licenses PRODUCT DIRECTORY
write_licenses() { deploy/dist/components.py licenses "$1" >"$2/THIRD-PARTY-LICENSES.txt"; }

require_built() { [ -f "$1" ] || fail "$1 does not exist; build it with: .ci/sdks build"; }

build_archive() {
  stage_files
  # Without entries for directories, unpacking into /usr/local keeps the modes and symbolic links that are already there.
  (cd "$work" && find "$name" -type f -print0 | LC_ALL=C sort -z |
    tar --create --owner=root:0 --group=root:0 --mtime="@$SOURCE_DATE_EPOCH" --null --files-from=-) |
    gzip "-${gzip_level}n" >"$out/$name.tar.gz"
}

build_deb() {
  stage_files
  DEB_VERSION=$version-1 deploy/debian/build.sh "$staged" "$out" >/dev/null
}

build_rpm() {
  stage_files
  rpmbuild -bb --quiet --define "_topdir $work/rpm" --define "_dbpath $work/rpm/db" --define "_binary_payload $rpm_payload" \
    --define "_buildhost localhost" --define "use_source_date_epoch_as_buildtime 1" --define "clamp_mtime_to_source_date_epoch 1" \
    --define "messenger_version $version" --define "messenger_stage $staged" deploy/dist/messenger.spec
  mv "$work"/rpm/RPMS/*/*.rpm "$out/"
}

build_image() {
  stage_files
  LICENSES=$staged/share/doc/messenger/THIRD-PARTY-LICENSES.txt \
    deploy/image/build.sh "$staged/bin/messenger" "$out/$name.oci.tar" >/dev/null
}

build_chart() { helm package deploy/helm/messenger --destination "$out" >/dev/null; }

# pack_npm DIRECTORY PRODUCT
pack_npm() {
  npm run --silent --prefix "$1" build
  mkdir "$work/$2"
  cp -R LICENSE "$1"/{README.md,dist,src} "$work/$2/"
  find "$work/$2" -name '*.test.*' -delete
  write_licenses "$2" "$work/$2"
  env --chdir "$1" node --print 'const { scripts, devDependencies, files, ...published } = require("./package.json");
    JSON.stringify(published, null, 2)' >"$work/$2/package.json"
  env --chdir "$work/$2" npm pack --loglevel error --pack-destination "$out" >/dev/null
}

build_npm() {
  pack_npm sdk/typescript npm
  pack_npm sdk/react react
}

build_python() {
  local wheel=$CARGO_TARGET_DIR/sdk/wheels/messenger_sdk-$version-py3-none-linux_$machine.whl
  if [ -n "$built_sdks" ]; then
    require_built "$wheel"
  else
    # maturin fails if the library needs more than this platform provides.
    env --chdir sdk/python PATH="$venv/bin:$PATH" CARGO_TARGET_DIR="$CARGO_TARGET_DIR/sdk" \
      maturin build --release --compatibility manylinux_2_34 --auditwheel check --out "$work"
    wheel=$work/messenger_sdk-$version-py3-none-manylinux_2_34_$machine.whl
  fi
  "$venv/bin/wheel" unpack --dest "$work" "$wheel" >/dev/null
  write_licenses python "$work/messenger_sdk-$version/messenger_sdk-$version.dist-info/licenses"
  "$venv/bin/wheel" pack --dest-dir "$out" "$work/messenger_sdk-$version" >/dev/null
}

build_maven() {
  local built=sdk/kotlin/target/messenger-sdk-$version.jar jar=$out/messenger-sdk-$version-linux-$machine.jar
  if [ -n "$built_sdks" ]; then
    require_built "$built"
  else
    # Maven would keep an unoptimized library that is newer than the optimized one.
    rm -rf sdk/kotlin/target/{fingerprint,classes,*.jar}
    env --chdir sdk/kotlin mvn --batch-mode --no-transfer-progress --quiet -Prelease process-classes
    deploy/dist/portable.sh sdk/kotlin/target/classes/linux-*/libmessenger_ffi.so
  fi
  mkdir "$work/META-INF"
  write_licenses maven "$work/META-INF"
  cp "$built" "$jar"
  # Unlike `jar --update`, this does not compress the other entries again.
  env --chdir "$work" python3 -c 'import sys, zipfile
with zipfile.ZipFile(sys.argv[1], "a", zipfile.ZIP_DEFLATED) as jar:
    jar.write("META-INF/THIRD-PARTY-LICENSES.txt")' "$jar"
  cp sdk/kotlin/pom.xml "$out/messenger-sdk-$version.pom"
}

build_sbom() {
  deploy/dist/components.py sbom server web npm react python maven >"$out/$name.cdx.json"
  "$venv/bin/python" -c 'import sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
sys.exit(JsonStrictValidator(SchemaVersion.V1_6).validate_str(sys.stdin.read()))' <"$out/$name.cdx.json"
}

for part in "${all[@]}"; do
  [[ " $* " = *" $part "* ]] || continue
  echo "dist: building $part" >&2
  "build_$part" 8>&-
done
(cd "$out" && sha256sum messenger* >SHA256SUMS)
sync "$out"/*
[ ! -e "$destination" ] || mv -T "$destination" "$work/previous"
mv -T "$out" "$destination"
echo "$destination"
