#!/bin/sh
# Replaces the containers of a Compose service one after the other, without failed requests. README.md lists the
# requirements.
#
#   sh rolling.sh SERVICE
#
# Uses the Compose project of the current folder. Environment:
#   CONSUL_HTTP_ADDR (127.0.0.1:8500), CONSUL_HTTP_TOKEN   the registry
#   CATALOG_NAME (SERVICE)                                 the service's name in the registry
#   GRACE (30)                                             seconds in which an old container must finish its requests
#   PATIENCE (60)                                          seconds in which a new container must become healthy, and an
#                                                          old one leave the registry
# Exit status: 0 all containers were replaced; 1 one failed, and the remaining ones were not touched; 2 wrong arguments.
set -eu

[ $# -eq 1 ] || { sed -n '2,11s/^# \{0,1\}//p' "$0" >&2; exit 2; }
service=$1
name=${CATALOG_NAME:-$service}
registry=${CONSUL_HTTP_ADDR:-127.0.0.1:8500}
case $registry in *://*) ;; *) registry=http://$registry ;; esac
grace=${GRACE:-30}
patience=${PATIENCE:-60}

say() { printf 'rolling: %s\n' "$*"; }
fail() { say "$*" >&2; exit 1; }

# Without curl, every new container would look unhealthy.
command -v curl >/dev/null || fail "curl is missing; install it"

# ask PATH: prints the registry's answer. curl reads the token from standard input, so that it is not in the process
# list.
ask() {
	{ [ -z "${CONSUL_HTTP_TOKEN:-}" ] || printf 'header = "X-Consul-Token: %s"\n' "$CONSUL_HTTP_TOKEN"; } |
		curl -sSf --max-time 5 -K - "$registry/v1/$1"
}

# listed PATH CONTAINER: returns 0 if the answer contains the container, 1 if not, 2 without an answer. The
# registrator's IDs are OWNER:CONTAINER:PORT.
listed() {
	answer=$(ask "$1") || return 2
	case $answer in *":$2:"*) return 0 ;; *) return 1 ;; esac
}
is_healthy() { listed "health/service/$name?passing" "$1"; }
is_gone() {
	listed "catalog/service/$name" "$1" && return 1
	[ $? -eq 1 ]
}

# within_patience COMMAND...: repeats the command until it succeeds or PATIENCE is over.
within_patience() {
	end=$(($(date +%s) + patience))
	until "$@"; do
		[ "$(date +%s)" -lt "$end" ] || return 1
		sleep 0.2
	done
}

running() { docker compose ps -q "$service"; }
container_name() { docker inspect -f '{{.Name}}' "$1" | tr -d /; }

old=$(running)
[ -n "$old" ] || fail "no container of $service is running; start one with: docker compose up -d $service"
count=$(printf '%s\n' "$old" | grep -c .)

for container in $old; do
	before=$(docker compose ps -aq "$service")
	docker compose up -d --no-deps --no-recreate --scale "$service=$((count + 1))" "$service" >/dev/null 2>&1 ||
		fail "docker compose could not start another container of $service"
	new=
	for candidate in $(docker compose ps -aq "$service"); do
		case $before in *"$candidate"*) ;; *) new=$candidate ;; esac
	done
	[ -n "$new" ] || fail "docker compose started no new container of $service; remove the stopped ones with: docker compose rm $service"
	new_name=$(container_name "$new")
	if ! within_patience is_healthy "$new_name"; then
		docker logs --tail 10 "$new" >&2 || true
		docker rm -f "$new" >/dev/null
		fail "$new_name was not healthy within $patience s and was removed; the old containers continue to run"
	fi
	old_name=$(container_name "$container")
	# The registrator drains the container after the stop signal. Docker waits until it has exited.
	docker stop -t "$grace" "$container" >/dev/null
	within_patience is_gone "$old_name" || fail "$old_name has exited but is still in the registry; is disco-registrator running?"
	docker rm "$container" >/dev/null
	say "$new_name replaced $old_name"
done
