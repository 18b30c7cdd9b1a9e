#!/usr/bin/env bash
# Prints the version in Cargo.toml, and fails if a manifest, a lock file or the chart has another one.
# Usage: version.sh [TAG]. A tag must be "v" followed by the version, and requires a dated changelog section and a frozen schema.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

workspace='/^\[workspace.package\]/,/^$/s/^version = "(.*)"/\1/p'
version=$(sed -nE "$workspace" Cargo.toml)
status=0
problem() {
  echo "error: $*" >&2
  status=1
}

# expect SED_SCRIPT FILE...
expect() {
  local file found
  for file in "${@:2}"; do
    found=$(sed -nE "$1" "$file" | sort -u | xargs)
    [ "$found" = "$version" ] || problem "$file has version ${found:-(none)}, but Cargo.toml has $version"
  done
}

# Debian, RPM and Python each spell a pre-release differently.
[[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || problem "the version in Cargo.toml must be MAJOR.MINOR.PATCH, not '$version'"
expect "$workspace" sdk/Cargo.toml
expect '/^name = "messenger-/{n;s/^version = "(.*)"/\1/p}' {,sdk/}Cargo.lock
expect '/"name": "messenger-/{n;s/.*"version": "(.*)".*/\1/p}' package.json {web,sdk/typescript,sdk/react}/package{,-lock}.json
expect '/"peerDependencies"/,/}/s/.*"messenger-sdk": "\^?([^"]*)".*/\1/p' sdk/react/package{,-lock}.json
expect 's|^  <version>(.*)</version>|\1|p; s/.*messenger-sdk[:-]([0-9]+\.[0-9]+\.[0-9]+).*/\1/p' sdk/kotlin/{pom.xml,README.md}
expect 's/^(version|appVersion): "?([^" ]*).*/\2/p' deploy/helm/messenger/Chart.yaml
if [ -n "${1:-}" ]; then
  [ "$1" = "v$version" ] || problem "the tag is $1, but version $version requires v$version"
  grep -qE "^## ${version//./\\.} - [0-9]{4}-" CHANGELOG.md || problem "CHANGELOG.md has no section '## $version - DATE'"
  node/scripts/wire_schema.py frozen || status=1
fi
[ "$status" -eq 0 ] && echo "$version"
