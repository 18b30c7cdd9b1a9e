# shellcheck shell=bash
# Functions for building the image and for the installation tests.

# need PROGRAM[:PACKAGE]...: installs the Debian packages of missing programs or absolute paths. Fails if that is not possible.
need() {
  local tool packages=()
  for tool; do command -v "${tool%:*}" >/dev/null || [[ $tool = /* && -e ${tool%:*} ]] || packages+=("${tool#*:}"); done
  [ ${#packages[@]} -gt 0 ] || return 0
  if [ "$(id -u)" -eq 0 ] && command -v apt-get >/dev/null; then
    apt-get update -qq >&2 || true
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends -o DPkg::Lock::Timeout=300 "${packages[@]}" >/dev/null &&
      return
  fi
  echo "error: install these packages first: ${packages[*]}" >&2
  return 1
}

# copy_libraries BINARY DIRECTORY: copies the libraries that a development binary loads from outside the system's directories.
# DIRECTORY is to be installed as /usr/local/lib. It stays empty for a release binary.
copy_libraries() {
  mkdir -p "$2"
  ldd "$1" | sed -n 's|.* => \(/.*\) (0x.*|\1|p' | sed -E '\#^(/usr)?/lib(64)?/#d' |
    xargs --no-run-if-empty --delimiter '\n' install -D -m 0644 -t "$2/$(uname -m)-linux-gnu"
}
