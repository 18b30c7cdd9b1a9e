#!/usr/bin/env bash
# Builds a Debian package from an existing binary and prints the package's path. Usage: build.sh BINARY DIRECTORY
# BINARY can also be a directory that deploy/dist/stage.sh has written.
# Requires dpkg-dev, strip, Cargo and Python. DEBFULLNAME and DEBEMAIL set the maintainer, DEB_VERSION overrides
# the binary's version, and DEB_COMPRESSION selects the dpkg-deb compression. The same binary and commit produce the same package.
set -euo pipefail
umask 022
input=$(realpath "$1")
mkdir -p "$2"
out=$(realpath "$2")
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tree=$(realpath "$here/../..")
maintainer="${DEBFULLNAME:-Messenger} <${DEBEMAIL:-messenger@localhost}>"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$tree" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH
architecture=$(dpkg --print-architecture)

work=$(mktemp -d)
partial=$out/.messenger.$$.partial
trap 'rm -rf "$work" "$partial"' EXIT
root=$work/root
docs=$root/usr/share/doc/messenger
install -d "$root"/{DEBIAN,etc/messenger}
if [ -d "$input" ]; then cp -a "$input" "$root/usr"; else "$tree/deploy/dist/stage.sh" "$input" "$root/usr"; fi
version=${DEB_VERSION:-$("$root/usr/bin/messenger" --version | cut -d ' ' -f 2)-1}

sed -i 's|/usr/local/bin/messenger|/usr/bin/messenger|g' "$root/usr/lib/systemd/system/messenger.service"
mv "$root"/usr/share/zsh/{site-functions,vendor-completions}
install -m 0644 -t "$docs" "$here/copyright"
printf 'messenger (%s) stable; urgency=medium\n\n  * See changelog.gz for the list of changes.\n\n -- %s  %s\n' \
  "$version" "$maintainer" "$(date -u -R -d "@$SOURCE_DATE_EPOCH")" | gzip -9n > "$docs/changelog.Debian.gz"

# Add a dependency for each shared library that the binary links to. DEB_LIBRARIES replaces this slow analysis.
install -d "$work/debian"
printf 'Source: messenger\n\nPackage: messenger\nArchitecture: any\n' > "$work/debian/control"
libraries=${DEB_LIBRARIES:-}
[ -n "$libraries" ] ||
  libraries=$(cd "$work" && dpkg-shlibdeps -O --ignore-missing-info -e"$root/usr/bin/messenger" 2>/dev/null | sed 's/^shlibs:Depends=//')
size=$(du -k -s --apparent-size "$root" | cut -f 1)
sed -e "s|@VERSION@|$version|" -e "s|@ARCHITECTURE@|$architecture|" -e "s|@SIZE@|$size|" -e "s|@LIBRARIES@|$libraries|" \
  -e "s|@MAINTAINER@|$maintainer|" "$here/control" > "$root/DEBIAN/control"
(cd "$root" && find usr -type f -print0 | sort -z | xargs -0 md5sum) > "$root/DEBIAN/md5sums"
install -m 0755 -t "$root/DEBIAN" "$here"/{postinst,prerm,postrm}

find "$root" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
package=$out/messenger_${version}_$architecture.deb
dpkg-deb --root-owner-group -Z"${DEB_COMPRESSION:-xz}" --build "$root" "$partial" > /dev/null
mv "$partial" "$package"
echo "$package"
