#!/usr/bin/env bash
# Prints the path of a tar archive of a minimal Debian 12 root file system. Usage: base.sh
# The archive is cached for a week, so that images receive security updates. Creating it requires root and debootstrap.
# DEBIAN_MIRROR replaces debootstrap's default mirror. Security updates come from the same URL with "-security" appended.
set -euo pipefail
umask 022
cache=$HOME/.cache/messenger/image
archive=$cache/bookworm.tar
mkdir -p "$cache"
exec 9>"$archive.lock"
flock --timeout 1800 9

if [ -z "$(find "$archive" -mtime -7 2>/dev/null)" ]; then
  if [ "$(id -u)" -ne 0 ]; then
    echo "error: debootstrap requires root; run this command as root, or name a base image: BASE_IMAGE=debian:bookworm-slim" >&2
    exit 1
  fi
  "$(dirname "${BASH_SOURCE[0]}")/../../.ci/need" debootstrap debian-archive-keyring
  echo "Creating a Debian root with debootstrap. The log is $archive.log." >&2
  root=$cache/root
  trap 'rm -rf --one-file-system "$root" "$archive.partial"' EXIT
  rm -rf --one-file-system "$root"
  # The mount namespace removes debootstrap's mounts even if it is killed.
  if ! {
    unshare --mount debootstrap --force-check-gpg --variant=minbase --include=ca-certificates bookworm "$root" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"} &&
      sed -i 'p; s|/* bookworm |-security bookworm-security |' "$root/etc/apt/sources.list" &&
      chroot "$root" env -u TMPDIR DEBIAN_FRONTEND=noninteractive sh -c 'apt-get update --error-on=any && apt-get upgrade -y && apt-get clean'
  } >"$archive.log" 2>&1; then
    tail "$archive.log" >&2
    echo "error: cannot create the Debian root" >&2
    exit 1
  fi
  rm -rf "${root:?}"/{dev,var/lib/apt/lists,usr/share/{info,locale}}/*
  find "$root"/{usr/share/{doc,man},var/log} ! -xtype d ! -name copyright -delete
  # debootstrap copies these files from the build machine.
  truncate --size 0 "$root"/etc/{hostname,resolv.conf}
  tar --create --numeric-owner --file "$archive.partial" --directory "$root" .
  mv "$archive.partial" "$archive"
fi
echo "$archive"
