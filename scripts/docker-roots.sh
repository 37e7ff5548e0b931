#!/usr/bin/env bash
# Prepares the files of the base images in DISCO_TOOLS/images, from which scripts/docker-images.sh imports them. `npm
# run tools` runs it once.
#
#   node      a clean Debian 13 with the Node that we ship. Like the public image, it has no CA certificates
#   haproxy   a clean Debian 13 with HAProxy 3.2 on glibc's allocator, CA certificates and socat
#
# Neither has a program that the public image lacks, so a test cannot pass because of one.
set -euo pipefail

tools=${DISCO_TOOLS:-$HOME/.cache/disco-tools}
roots=$tools/images
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
haproxy_packages=(ca-certificates openssl socat libwrap0 liblua5.4-0 libopentracing-c-wrapper0t64 libopentracing1)

create_debian() {
	local root=$1 mirror
	mirror=$(apt-get indextargets --format '$(SITE)' 'Created-By: Packages' 'Origin: Debian' | grep -v security | sort -u | head -n 1)
	debootstrap --variant=minbase --include="$(IFS=, && echo "${haproxy_packages[*]}")" trixie "$root" "$mirror"

	rm -rf "$root"/{dev,var/cache/apt,var/lib/apt/lists,usr/share/{doc,info,locale,man}}/*
}

add_node() {
	local root=$1
	chroot "$root" dpkg --purge "${haproxy_packages[@]}"
	chroot "$root" useradd --uid 1000 --user-group --create-home node

	cp "$tools/node/bin/node" "$root/usr/local/bin/"
	chroot "$root" /usr/local/bin/node --version
}

# Debian 13 has only HAProxy 3.0, so this is the build of the next release. It links jemalloc, and needs a newer PCRE.
add_haproxy() {
	local root=$1 unpacked=$tools/src/haproxy
	chroot "$root" groupadd --gid 99 haproxy
	chroot "$root" useradd --system --uid 99 --gid 99 --home-dir /var/lib/haproxy haproxy
	install -d -o 99 -g 99 "$root/var/lib/haproxy"
	mkdir -p "$root/usr/local/etc/haproxy"

	cp "$unpacked/3.2/usr/sbin/haproxy" "$root/usr/local/sbin/"
	"$unpacked"/wheels/patchelf-*.data/scripts/patchelf --remove-needed libjemalloc.so.2 "$root/usr/local/sbin/haproxy"
	cp -L "$unpacked"/3.2/usr/lib/*/libpcre2-8.so.0 "$root"/usr/lib/*/libpcre2-8.so.0
	chroot "$root" /usr/local/sbin/haproxy -v
}

# Removes the package manager, Perl and data that none of our programs reads, because every engine of the tests loads
# the images.
trim() (
	cd "$1"
	rm -rf dev/* var/{cache,log}/* var/lib/{apt,dpkg} usr/lib/{apt,dpkg,systemd} usr/bin/{apt*,deb*,dpkg*,perl*,sqv}
	rm -rf usr/lib/*/{gconv,perl-base,security,libapt-*,libdb-*,libsqlite3*}
	rm -rf usr/share/{bash-completion,common-licenses,keyrings,lintian,perl5,zoneinfo}
)

# The checksum makes a machine prepare the files again after a change of this script or of Node's version.
checksum=$(cat "$0" "$(dirname "$0")/package/shipped-node.mjs" | sha256sum)
[ ! -e "$roots/complete" ] || [ "$(cat "$roots/complete")" != "$checksum" ] || exit 0

rm -rf --one-file-system "$roots"
mkdir -p "$roots"
node "$(dirname "$0")/package/shipped-node.mjs" "$tools/node"
create_debian "$roots/haproxy"
cp -a "$roots/haproxy" "$roots/node"

add_node "$roots/node"
add_haproxy "$roots/haproxy"
trim "$roots/node"
trim "$roots/haproxy"
echo "$checksum" >"$roots/complete"
