#!/usr/bin/env bash
# Builds the Dockerfile's image from an existing binary, tags it messenger:VERSION and writes it as an OCI archive.
# Usage: build.sh BINARY OUTPUT.tar
# BASE_IMAGE names a Debian or Ubuntu base image. Without it, base.sh creates the base, which requires root but no registry.
# VERSION and SOURCE_COMMIT override the values that the binary reports. IMAGE_COMPRESSION is gzip (the default) or none.
# LICENSES names a file of third-party licences to include.
set -euo pipefail
umask 022
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=deploy/image/lib.sh
source "$here/lib.sh"

usage() { printf 'error: %s\nusage: %s BINARY OUTPUT.tar\n' "$1" "$0" >&2 && exit 2; }
[ $# -eq 2 ] || usage "expected two arguments"
[[ -f $1 && -x $1 ]] || usage "$1 is not an executable file"
[ ! -d "$2" ] || usage "$2 is a directory"
case ${IMAGE_COMPRESSION:-gzip} in
  gzip) uncompressed=false layer_type=application/vnd.oci.image.layer.v1.tar+gzip ;;
  none) uncompressed=true layer_type=application/vnd.oci.image.layer.v1.tar ;;
  *) usage "IMAGE_COMPRESSION must be gzip or none" ;;
esac
binary=$(realpath "$1")
output=$(realpath --canonicalize-missing "$2")
[[ $("$binary" --version) =~ ^messenger\ ([^ ]+)(\ \(([0-9a-f]+)\))? ]] || usage "$1 is not a Messenger binary"
version=${VERSION:-${BASH_REMATCH[1]}}
commit=${SOURCE_COMMIT:-${BASH_REMATCH[3]}}
timestamp=${SOURCE_DATE_EPOCH:-$(git -C "$here" log -1 --format=%ct 2>/dev/null || date +%s)}
"$here/../../.ci/need" buildah jq strip

work=$(mktemp -d)
# Temporary storage leaves the caller's images unchanged.
buildah=(buildah --root "$work/storage" --runroot "$work/run")
# Without root, only Buildah can delete files that belong to the image's user.
trap '"${buildah[@]}" rmi --all --force >/dev/null || true; rm -rf "$work" "$output.partial"' EXIT

base=${BASE_IMAGE:-}
if [ -z "$base" ]; then
  root=$("$here/base.sh")
  container=$("${buildah[@]}" from scratch)
  "${buildah[@]}" add --quiet "$container" "$root" /
  "${buildah[@]}" config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  base=$("${buildah[@]}" commit --quiet --rm --timestamp "$timestamp" "$container")
fi

stage_image "$binary" "$work/out" ${LICENSES:+"$LICENSES"}
# With --format oci, Buildah would drop the health check. Chroot isolation needs no container runtime.
"${buildah[@]}" build --quiet --format docker --isolation chroot --timestamp "$timestamp" --file "$here/../../Dockerfile" --tag messenger \
  --build-arg BINARY_STAGE=prebuilt --build-arg BASE_IMAGE="$base" --build-arg VERSION="$version" --build-arg SOURCE_COMMIT="$commit" \
  "$work/out" >/dev/null
"${buildah[@]}" push --quiet --disable-compression messenger "dir:$work/image"

# add_blob FILE MEDIA_TYPE: moves a file into the archive and prints its descriptor.
add_blob() {
  local digest size
  digest=$(sha256sum <"$1" | cut -d ' ' -f 1)
  size=$(stat --format %s "$1")
  mv "$1" "blobs/sha256/$digest"
  printf '{"mediaType":"%s","digest":"sha256:%s","size":%d}\n' "$2" "$digest" "$size"
}

# Buildah's oci-archive transport also drops the health check. This is the layout that `docker save` writes instead: an OCI layout
# with the unconverted configuration, and manifest.json for versions of Docker that cannot load OCI archives.
mkdir -p "$work/archive/blobs/sha256" "$(dirname "$output")"
cd "$work/archive"
config=$(jq -r '.config.digest[7:]' ../image/manifest.json)
add_blob "../image/$config" application/vnd.oci.image.config.v1+json >../blobs
# Only uncompressed layers are named by these digests.
jq -r '.rootfs.diff_ids[][7:]' "blobs/sha256/$config" | while read -r layer; do
  if $uncompressed; then mv "../image/$layer" ../layer; else gzip --no-name <"../image/$layer" >../layer; fi
  add_blob ../layer "$layer_type"
done >>../blobs
manifest_type=application/vnd.oci.image.manifest.v1+json
jq -cs --arg type "$manifest_type" '{schemaVersion: 2, mediaType: $type, config: .[0], layers: .[1:]}' ../blobs >../manifest
add_blob ../manifest "$manifest_type" | jq -c --arg name "messenger:$version" \
  '{schemaVersion: 2, manifests: [.annotations = {"io.containerd.image.name": "docker.io/library/\($name)", "org.opencontainers.image.ref.name": $name}]}' >index.json
jq -cs --arg name "messenger:$version" 'map("blobs/sha256/" + .digest[7:]) | [{Config: .[0], RepoTags: [$name], Layers: .[1:]}]' ../blobs >manifest.json
echo '{"imageLayoutVersion":"1.0.0"}' >oci-layout
tar --create --sort name --mtime "@$timestamp" --owner 0 --group 0 --numeric-owner --file "$output.partial" -- *
mv "$output.partial" "$output"
echo "$output"
