#!/usr/bin/env bash
# Publishes the output of build.sh for x86-64 and ARM64 as a GitHub release. It can be run again after a failure.
# Usage: publish.sh TAG DIRECTORY...
# If IMAGE_REPOSITORY is set (HOST/PATH), it also pushes a multi-architecture image, as REGISTRY_USER with REGISTRY_PASSWORD if set.
set -euo pipefail

fail() {
  echo "error: $*" >&2
  exit 1
}

[[ $# -ge 2 && -n $1 ]] || fail "usage: make publish TAG=vVERSION FROM='DIRECTORY...'"
tag=$1
mapfile -t directories < <(realpath --canonicalize-missing "${@:2}")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
version=$(deploy/dist/version.sh "$tag")
for program in gh ${IMAGE_REPOSITORY:+buildah}; do command -v "$program" >/dev/null || fail "$program is not installed"; done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files
mkdir "$files"
for directory in "${directories[@]}"; do
  (cd "$directory" && sha256sum --check --strict --quiet SHA256SUMS) || fail "$directory does not match its checksums"
  # Both builds contain the files that do not depend on the architecture. The last copy is used.
  while read -r _ file; do ln -sf "$directory/$file" "$files/"; done <"$directory/SHA256SUMS"
done

expected=(messenger{,-react}"-$version.tgz" "messenger-sdk-$version".{tgz,pom} "messenger_$version-1_"{amd64,arm64}.deb)
for machine in x86_64 aarch64; do
  # A test build fails this check, because its wheel is not a manylinux wheel.
  expected+=("messenger-$version-linux-$machine".{tar.gz,oci.tar,cdx.json} "messenger-$version-1.$machine.rpm"
    "messenger_sdk-$version-py3-none-manylinux_2_34_$machine.whl" "messenger-sdk-$version-linux-$machine.jar")
done
diff --unchanged-line-format= --old-line-format='missing: %L' --new-line-format='unexpected: %L' \
  <(printf '%s\n' "${expected[@]}" | sort) <(ls "$files") >&2 || fail "these are not complete release builds for both architectures"
(cd "$files" && sha256sum messenger* >SHA256SUMS)
awk -v version="$version" '/^## / { wanted = $2 == version; next } wanted' CHANGELOG.md >"$work/notes"

release() { timeout 1800 gh release "$@"; }

image() { timeout 1800 buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }

# The release remains a draft until everything is uploaded.
if draft=$(release view "$tag" --json isDraft --jq .isDraft 2>"$work/error"); then
  [ "$draft" = true ] || fail "$tag is already published; release a new version instead"
else
  grep -q 'release not found' "$work/error" || fail "cannot look up the release: $(cat "$work/error")"
  release create "$tag" --draft --verify-tag --title "Messenger $version" --notes-file "$work/notes"
fi
release upload "$tag" --clobber "$files"/*

if [ -n "${IMAGE_REPOSITORY:-}" ]; then
  if [ -n "${REGISTRY_PASSWORD:-}" ]; then
    export REGISTRY_AUTH_FILE=$work/auth.json
    image login --username "${REGISTRY_USER:?is required with REGISTRY_PASSWORD}" --password-stdin "${IMAGE_REPOSITORY%%/*}" <<<"$REGISTRY_PASSWORD"
  fi
  image manifest create messenger
  for archive in "$files"/*.oci.tar; do image manifest add messenger "oci-archive:$archive"; done
  image manifest push --all messenger "docker://$IMAGE_REPOSITORY:$version"
fi
release edit "$tag" --draft=false
