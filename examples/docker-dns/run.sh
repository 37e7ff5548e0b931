#!/bin/sh
# Compares Docker's names with disco's. Needs docker, dig, and an agent on the address of Docker's bridge:
#
#   disco agent -dev -client 172.17.0.1 -dns-port 53 &
#   disco-registrator -internal consul://172.17.0.1:8500 &
#   BRIDGE=172.17.0.1 sh examples/docker-dns/run.sh
#
# WEB_IMAGE and WEB_COMMAND select another web server, CLIENT_IMAGE another client (an image with nslookup).
set -eu

bridge=${BRIDGE:-172.17.0.1}
web_image=${WEB_IMAGE:-nginx}
web_command=${WEB_COMMAND:-}
client_image=${CLIENT_IMAGE:-busybox}

step() { printf '\n%s\n' "$*"; }
cleanup() {
	docker rm -f fe-nginx1 fe-nginx2 >/dev/null 2>&1 || true
	docker network rm fe >/dev/null 2>&1 || true
}
trap cleanup EXIT
cleanup

# start NAME: starts a container with an alias for Docker's DNS and a name for the registrator.
start() {
	# shellcheck disable=SC2086
	docker run -d --name="fe-$1" --net=fe --net-alias=nginxnet -e SERVICE_80_NAME=nginx \
		-e SERVICE_80_CHECK_TCP=true -e SERVICE_80_CHECK_INTERVAL=1s --expose 80 "$web_image" $web_command >/dev/null
}
# Prints the addresses that a container finds for a name, sorted. Docker's resolver forwards names that it does not
# know.
ask() {
	docker run --rm --net=fe --dns "$bridge" "$client_image" nslookup "$1" 2>/dev/null |
		sed -n '/^Name:/,$ s/^Address[^:]*: *\([0-9.]*\).*/\1/p' | sort -u || true
}
# expect NAME COUNT: waits until the name has COUNT addresses, and prints them.
expect() {
	tries=0
	until [ "$(ask "$1" | grep -c .)" = "$2" ]; do
		tries=$((tries + 1))
		[ $tries -lt 60 ] || { echo "gave up waiting for $2 addresses of $1" >&2; ask "$1" >&2; exit 1; }
		sleep 0.5
	done
	ask "$1"
}

docker network create fe >/dev/null
step "1. Two containers have the same alias. A third one asks Docker's DNS for it:"
start nginx1
start nginx2
expect nginxnet 2
step "2. It asks disco, where the registrator has registered them:"
expect nginx.service.consul 2
step "3. disco also knows the ports:"
dig +short "@$bridge" nginx.service.consul SRV
step "4. One web server hangs. disco returns only the healthy one, Docker's alias still both:"
docker pause fe-nginx2 >/dev/null
expect nginx.service.consul 1
echo "nginxnet:"
expect nginxnet 2
step "5. It continues:"
docker unpause fe-nginx2 >/dev/null
expect nginx.service.consul 2
