#!/usr/bin/env bash
# Writes the files that the archive, the Debian package and the RPM package share, laid out for /usr/local.
# Usage: stage.sh BINARY DIRECTORY
set -euo pipefail
umask 022
binary=$(realpath "$1")
mkdir "$2"
prefix=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source .ci/lib

install -d "$prefix"/{bin,share/{bash-completion/completions,zsh/site-functions,fish/vendor_completions.d}}
strip --strip-unneeded --remove-section=.comment --remove-section=.note -o "$prefix/bin/messenger" "$binary"
chmod 0755 "$prefix/bin/messenger"
install -D -m 0644 -t "$prefix/lib/systemd/system" deploy/systemd/messenger.service
install -D -m 0644 -t "$prefix/share/messenger" deploy/debian/node.{toml,env}

"$binary" man --dir "$prefix/share/man/man1"
find "$prefix/share/man" -type f -exec gzip -9n {} +
"$binary" completions bash >"$prefix/share/bash-completion/completions/messenger"
"$binary" completions zsh >"$prefix/share/zsh/site-functions/_messenger"
"$binary" completions fish >"$prefix/share/fish/vendor_completions.d/messenger.fish"

docs=$prefix/share/doc/messenger
install -D -m 0644 -t "$docs/examples" deploy/prometheus/rules.yml deploy/grafana/dashboards/messenger.json
install -D -m 0644 -t "$docs/examples/slack" deploy/slack/{sitecustomize.py,redirect.cjs}
find docs -path docs/site -prune -o -type f -exec cp --parents --no-preserve=mode -t "$docs" {} +
install -m 0644 -t "$docs" LICENSE {README,ARCHITECTURE,BENCHMARKS,CHAOS,CONTRIBUTING,SECURITY}.md
gzip -9n <CHANGELOG.md >"$docs/changelog.gz"

.ci/npm web
deploy/dist/components.py licenses server web >"$docs/THIRD-PARTY-LICENSES.txt"
