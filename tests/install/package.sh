#!/usr/bin/env bash
# Installs and upgrades the Debian package in fresh Debian roots that run systemd. Usage: package.sh BINARY PREVIOUS_BINARY
# FILTER=setup or FILTER=upgrade selects one scenario.
set -euo pipefail
[[ $# -eq 2 && -x $1 && -x $2 && ${FILTER:-} =~ ^(setup|upgrade)?$ ]] ||
  { echo "usage: [FILTER=setup|upgrade] $0 BINARY PREVIOUS_BINARY" >&2 && exit 2; }
binary=$(realpath "$1")
previous=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source tests/install/lib.sh

.ci/need systemd-nspawn pebble chromium certutil dpkg-shlibdeps openssl curl pgrep
.ci/npm web

# A server is the image's base with systemd and D-Bus.
base=$(deploy/image/base.sh)
export SERVER_ARCHIVE=${base%.tar}-server.tar
if ! [ "$SERVER_ARCHIVE" -nt "$base" ]; then
  mkdir "$WORK/server"
  tar --extract --numeric-owner --file "$base" --directory "$WORK/server"
  systemd-nspawn --quiet --register no --keep-unit --console pipe --resolv-conf bind-host --bind-ro /etc/hosts --directory "$WORK/server" \
    --setenv DEBIAN_FRONTEND=noninteractive --setenv "http_proxy=${http_proxy:-}" \
    sh -ec 'apt-get update; apt-get install -y --no-install-recommends systemd-sysv dbus; apt-get clean; rm -r /var/lib/apt/lists/*' \
    </dev/null >"$WORK/server.log" 2>&1 || fail "cannot install systemd in the Debian root: $(tail "$WORK/server.log")"
  tar --create --numeric-owner --file "$SERVER_ARCHIVE.$$" --directory "$WORK/server" .
  mv "$SERVER_ARCHIVE.$$" "$SERVER_ARCHIVE"
fi

# build_package NAME TREE BINARY: packages a binary with the scripts of a source tree, into $WORK/NAME.
build_package() {
  local package
  package=$(DEB_COMPRESSION=none "$2/deploy/debian/build.sh" "$3" "$WORK/$1")
  mv "$package" "$WORK/$1/messenger.deb"
  copy_libraries "$3" "$WORK/$1/lib"
}

build_package current . "$binary"
if [ "${FILTER:-}" != setup ]; then
  mkdir "$WORK/source"
  [[ $("$previous" --version) =~ \(([0-9a-f]+)\)$ ]] || fail "$previous does not report its commit; build it with .ci/previous"
  git archive "${BASH_REMATCH[1]}" | tar --extract --directory "$WORK/source"
  # The tilde makes this an upgrade even if both binaries have the same version.
  DEB_VERSION="$("$previous" --version | cut -d ' ' -f 2)-1~previous" build_package previous "$WORK/source" "$previous"
fi
run_isolated --test-name-pattern "^${FILTER:-}" tests/install/package.test.mjs
