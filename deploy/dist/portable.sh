#!/usr/bin/env bash
# Fails if a program or library needs more than Debian 12, Ubuntu 22.04 and RHEL 9 all provide: glibc 2.34 and the libgcc_s of GCC 11.
# Usage: portable.sh FILE
set -euo pipefail
export LC_ALL=C
command -v readelf >/dev/null || "$(dirname "${BASH_SOURCE[0]}")/tools.sh"
headers=$(readelf --wide --program-headers --dynamic --version-info "${1:?usage: portable.sh FILE}")
problems=$(awk '
  { value = $NF; gsub(/[][]/, "", value) }
  /program interpreter:/ && value !~ /^\/lib(64)?\/ld-linux-/ { print "  it needs the loader " value }
  /\(NEEDED\)/ && value !~ /^(lib(c|m|dl|rt|pthread|gcc_s)|ld-linux-[a-z0-9-]+)\.so\./ { print "  it needs the library " value }
  /\((RPATH|RUNPATH)\)/ { print "  it searches for libraries in " value }
  $2 == "Name:" {
    split($3, part, /[_.]/)
    if ((part[1] == "GLIBC" && (part[2] != 2 || part[3] > 34)) || (part[1] == "GCC" && part[2] > 11)) print "  it needs " $3
  }' <<<"$headers")
if [ -n "$problems" ]; then
  printf 'error: %s is not portable to Debian 12, Ubuntu 22.04 and RHEL 9:\n%s\n' "$1" "$problems" >&2
  echo "Build it with 'make release-pgo' on Debian 12. To test packaging with another binary, use 'make dist DEBUG=1'." >&2
  exit 1
fi
