#!/usr/bin/env bash
# Installs the tools that the named parts of a release need.
# Usage: tools.sh PART...; see build.sh for the parts. Python tools go into ~/.cache/messenger/dist.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib

parts=" $* "
wants() { [[ $parts =~ \ ($1)\  ]]; }

if wants image && [ -z "${BASE_IMAGE:-}" ] && [ "$(id -u)" -ne 0 ]; then
  echo "error: building the image requires root; set BASE_IMAGE, or select other parts, for example PARTS=deb" >&2
  exit 1
fi

required=(strip python3 pip venv)
! wants deb || required+=(dpkg-shlibdeps)
! wants rpm || required+=(rpmbuild)
! wants maven || required+=(javac mvn)
.ci/need "${required[@]}"

! wants 'archive|deb|rpm|image|sbom' || .ci/npm web
! wants 'npm|sbom' || .ci/npm sdk/typescript sdk/react
! wants chart || .ci/helm-tools

if wants 'python|sbom'; then
  venv=$HOME/.cache/messenger/dist
  wanted=("$(grep -o 'maturin==[0-9.]*' sdk/python/pyproject.toml)" wheel==0.48.0 cyclonedx-python-lib==11.14.0 jsonschema==4.26.0)
  mkdir -p "${venv%/*}"
  # Clones share the directory.
  exec 9>"$venv.lock"
  flock --wait 900 9
  if [ "$(cat "$venv/wanted" 2>/dev/null)" != "${wanted[*]}" ] || ! "$venv/bin/python" -c '' 2>/dev/null; then
    python3 -m venv --clear "$venv"
    "$venv/bin/pip" install --quiet --disable-pip-version-check "${wanted[@]}"
    echo "${wanted[*]}" >"$venv/wanted"
  fi
fi
