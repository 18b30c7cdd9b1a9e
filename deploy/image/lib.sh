# shellcheck shell=bash
# Functions for building the image and for the installation tests.

# stage_image BINARY DIRECTORY [LICENCE...]: writes the files that the last stage of the Dockerfile copies.
stage_image() {
  install -D -m 0755 --strip "$1" "$2/messenger"
  copy_libraries "$1" "$2/lib"
  install -D -m 0644 -t "$2/doc" "$(dirname "${BASH_SOURCE[0]}")/../../LICENSE" "${@:3}"
  install -d -m 0700 "$2/data"
  install -d -m 0750 "$2/secrets"
}

# copy_libraries BINARY DIRECTORY: copies the libraries that a development binary loads from outside the system's directories.
# DIRECTORY is to be installed as /usr/local/lib. It stays empty for a release binary.
copy_libraries() {
  mkdir -p "$2"
  ldd "$1" | sed -n 's|.* => \(/.*\) (0x.*|\1|p' | sed -E '\#^(/usr)?/lib(64)?/#d' |
    xargs --no-run-if-empty --delimiter '\n' install -D -m 0644 -t "$2/$(uname -m)-linux-gnu"
}
