#!/usr/bin/env bash
# Builds a Debian package from an existing binary and prints the package's path. Usage: build.sh BINARY DIRECTORY
# Requires dpkg-deb, dpkg-shlibdeps (package dpkg-dev) and strip. DEBFULLNAME and DEBEMAIL set the maintainer, DEB_VERSION overrides
# the binary's version, and DEB_COMPRESSION selects the dpkg-deb compression. The same binary and commit produce the same package.
set -euo pipefail
umask 022
binary=$(realpath "$1")
mkdir -p "$2"
out=$(realpath "$2")
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tree=$(realpath "$here/../..")
version=${DEB_VERSION:-$("$binary" --version | cut -d ' ' -f 2)-1}
maintainer="${DEBFULLNAME:-Messenger} <${DEBEMAIL:-messenger@localhost}>"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$tree" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
architecture=$(dpkg --print-architecture)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
docs=$root/usr/share/doc/messenger
install -d "$root"/DEBIAN "$root"/usr/share/{bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}

install -D -m 0755 "$binary" "$root/usr/bin/messenger"
strip --strip-unneeded --remove-section=.comment --remove-section=.note "$root/usr/bin/messenger"

install -d "$root/usr/lib/systemd/system"
sed 's|/usr/local/bin/messenger|/usr/bin/messenger|g' "$tree/deploy/systemd/messenger.service" \
  > "$root/usr/lib/systemd/system/messenger.service"
install -D -m 0644 -t "$root/etc/messenger" "$here/node.toml" "$here/node.env"

"$binary" man --dir "$root/usr/share/man/man1"
find "$root/usr/share/man" -type f -exec gzip -9n {} +
"$binary" completions bash > "$root/usr/share/bash-completion/completions/messenger"
"$binary" completions zsh > "$root/usr/share/zsh/vendor-completions/_messenger"
"$binary" completions fish > "$root/usr/share/fish/vendor_completions.d/messenger.fish"

install -D -m 0644 -t "$docs/examples" "$tree"/deploy/prometheus/rules.yml "$tree"/deploy/grafana/dashboards/messenger.json
(cd "$tree" && find docs -path docs/site -prune -o -type f -exec install -D -m 0644 {} "$docs/{}" \;)
install -m 0644 -t "$docs" "$here/copyright" "$tree"/{README,ARCHITECTURE,BENCHMARKS,CHAOS,SECURITY}.md
gzip -9n < "$tree/CHANGELOG.md" > "$docs/changelog.gz"
printf 'messenger (%s) stable; urgency=medium\n\n  * See changelog.gz for the list of changes.\n\n -- %s  %s\n' \
  "$version" "$maintainer" "$(date -u -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n > "$docs/changelog.Debian.gz"

# Add a dependency for each shared library that the binary links to.
install -d "$work/debian"
printf 'Source: messenger\n\nPackage: messenger\nArchitecture: any\n' > "$work/debian/control"
libraries=$(cd "$work" && dpkg-shlibdeps -O --ignore-missing-info -e"$root/usr/bin/messenger" 2>/dev/null | sed 's/^shlibs:Depends=//')
size=$(du -k -s --apparent-size "$root" | cut -f 1)
sed -e "s|@VERSION@|$version|" -e "s|@ARCHITECTURE@|$architecture|" -e "s|@SIZE@|$size|" -e "s|@LIBRARIES@|$libraries|" \
  -e "s|@MAINTAINER@|$maintainer|" "$here/control" > "$root/DEBIAN/control"
(cd "$root" && find etc -type f -printf '/%p\n' | sort) > "$root/DEBIAN/conffiles"
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) > "$root/DEBIAN/md5sums"
install -m 0755 -t "$root/DEBIAN" "$here"/{postinst,prerm,postrm}

find "$root" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
package=$out/messenger_${version}_$architecture.deb
dpkg-deb --root-owner-group -Z"${DEB_COMPRESSION:-xz}" --build "$root" "$package" > /dev/null
echo "$package"
