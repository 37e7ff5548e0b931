#!/usr/bin/env bash
# Creates stand-ins for the public base images of the Dockerfile, for an engine that cannot reach a registry:
#
#   node:24-trixie-slim     Debian 13, the Node that we ship, this machine's npm, and the packages of
#                           package-lock.json in npm's cache
#   haproxy:3.2-trixie      Debian 13 and HAProxy 3.2, with this machine's nft and ip
#   busybox:static          for the applications and clients of tests
#
# Docker treats these names and the Dockerfile's, which start with docker.io/library/, as the same.
#
# With `--run-only`, it leaves out what only a build of our images needs: npm, its cache and HAProxy.
# Uses DOCKER_HOST, and does not change images that exist. Needs the files that `npm run tools` prepares with
# scripts/docker-roots.sh.
set -euo pipefail
cd "$(dirname "$0")/.."

roots=${DISCO_TOOLS:-$HOME/.cache/disco-tools}/images
[ -e "$roots/complete" ] || { echo "the files of the base images are missing; prepare them with npm run tools" >&2 && exit 1; }

purpose=${1:-}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

builds() { [ "$purpose" != --run-only ]; }
missing() { ! docker image inspect "$1" >/dev/null 2>&1; }

# import TAG OPTION...: creates an image from the archive on its input.
import() {
	local tag=$1
	shift
	# containerd's image store compresses a plain archive, which takes three times as long as the import. Level 0 only
	# wraps it.
	node -e 'process.stdin.pipe(zlib.createGzip({ level: 0, chunkSize: 1 << 20 })).pipe(process.stdout)' |
		docker import -c 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' "$@" - "$tag" >/dev/null
	echo "made $tag"
}

# add_npm ROOT: adds npm, which installs from its cache.
add_npm() {
	local root=$1 npm_folder
	npm_folder=$(dirname "$(dirname "$(readlink -f "$(command -v npm)")")")
	mkdir -p "$root/usr/local/lib/node_modules"
	cp -aL "$npm_folder" "$root/usr/local/lib/node_modules/npm"
	ln -s ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/local/bin/npm"

	node scripts/docker-npm-cache.mjs "$npm_folder" "$root/root/.npm"
	printf 'offline=true\nupdate-notifier=false\nregistry=%s\n' "$(npm config get registry)" >"$root/root/.npmrc"
}

# Prints the archive of the image with npm. It is kept until one of its inputs changes, because filling npm's cache
# takes longer than the import.
node_with_npm() {
	local checksum archive
	checksum=$({ cat package-lock.json test/support/releases.json scripts/docker-{images.sh,npm-cache.mjs} && npm config get registry npm-version; } | sha256sum)
	archive=$roots/node-${checksum:0:16}.tar

	if [ ! -e "$archive" ]; then
		find "$roots" -maxdepth 1 -name 'node-*' -mmin +60 -delete
		cp -a "$roots/node" "$work/node"
		add_npm "$work/node" >&2
		tar -cf "$archive.$$" -C "$work/node" .
		mv "$archive.$$" "$archive"
	fi
	cat "$archive"
}

make_node() {
	if builds; then node_with_npm; else tar -c -C "$roots/node" .; fi | import node:24-trixie-slim -c 'CMD ["node"]'
}

# add_network_programs ROOT: adds what the Dockerfile would install for leases, because no mirror can be reached.
add_network_programs() {
	local root=$1 program library path
	for program in nft ip; do
		path=$(PATH=$PATH:/usr/sbin command -v $program)
		cp -L "$path" "$root/usr/sbin/"
		for library in $(ldd "$path" | awk '$2 == "=>" { print $3 }'); do
			[ -e "$root$library" ] || cp -L "$library" "$root$library"
		done
	done
}

# Our images inherit these settings from the public one, unless the Dockerfile replaces them.
make_haproxy() {
	cp -a "$roots/haproxy" "$work/haproxy"
	add_network_programs "$work/haproxy"
	tar -c -C "$work/haproxy" . | import haproxy:3.2-trixie -c 'USER haproxy' -c 'WORKDIR /var/lib/haproxy' \
		-c 'CMD ["haproxy","-W","-db","-f","/usr/local/etc/haproxy/haproxy.cfg"]'
}

make_busybox() {
	local root=$work/busybox
	mkdir -p "$root"/{bin,etc/ssl/certs,tmp,root,run,var/lib,usr/bin,usr/local/bin,usr/sbin,sbin}
	chmod 1777 "$root/tmp"

	cp -L /bin/busybox "$root/bin/"
	chroot "$root" /bin/busybox --install -s /bin
	ln -s /bin/env "$root/usr/bin/env"

	cp "$roots/haproxy/etc/ssl/certs/ca-certificates.crt" "$root/etc/ssl/certs/"
	printf 'root:x:0:0:root:/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\n' >"$root/etc/passwd"
	printf 'root:x:0:\nnode:x:1000:\n' >"$root/etc/group"
	tar -c -C "$root" . | import busybox:static -c 'CMD ["sh"]'
}

if missing node:24-trixie-slim; then make_node; fi
if builds && missing haproxy:3.2-trixie; then make_haproxy; fi
if missing busybox:static; then make_busybox; fi
