#!/usr/bin/env bash
# Pulls the images of a version for the Docker engine's own CPU, starts them, and fails unless each one works:
# start-images.sh REGISTRY/OWNER VERSION. scripts/publish-images.sh runs it before it moves `latest`.
#
# The containers get an internal network, no published port and no Docker socket, so that they do not affect a disco
# that runs on the same machine.
set -euo pipefail

[ $# = 2 ] || { echo "usage: scripts/start-images.sh REGISTRY/OWNER VERSION" >&2 && exit 2; }
source=$1
version=$2
seconds_max=${DISCO_START_SECONDS:-180}
# The name of the network, and the prefix of the containers' names.
run=disco-start-$$-$RANDOM
containers=()

say() { printf 'start: %s\n' "$*"; }
fail() { say "$*" >&2 && exit 1; }

clean_up() {
	[ ${#containers[@]} = 0 ] || docker rm --force --volumes "${containers[@]}" >/dev/null || true
	docker network rm "$run" >/dev/null || true
}

# start NAME NETWORK [ARGUMENT...]: pulls and starts an image.
start() {
	local image=$source/$1:$version
	docker pull --quiet --platform "$platform" "$image" >/dev/null || fail "failed to pull $image for $platform"

	containers+=("$run-$1")
	docker run --detach --name "$run-$1" --platform "$platform" --network "$2" --label SERVICE_IGNORE=true \
		"$image" "${@:3}" >/dev/null || fail "failed to start $image on $platform"
}

# inspect NAME TEMPLATE
inspect() { docker inspect --format "$2" "$run-$1"; }

# reject NAME REASON: prints the container's log and the results of its health checks, and fails.
reject() {
	docker logs --tail 50 "$run-$1" >&2 || true
	inspect "$1" '{{with .State.Health}}{{range .Log}}{{.Output}}{{end}}{{end}}' >&2 || true
	fail "$source/$1:$version does not work on $platform: $2"
}

# wait_until NAME GOAL CONDITION: retries the function CONDITION until it succeeds. Fails if the container exits first,
# or after the time limit.
wait_until() {
	local name=$1 goal=$2 condition=$3 deadline=$((SECONDS + seconds_max)) status
	while true; do
		# The status is read first, because a container may reach its goal and exit between the two steps.
		status=$(inspect "$name" '{{.State.Status}}')
		if "$condition" "$name"; then break; fi

		[ "$status" = running ] || reject "$name" "it exited with status $(inspect "$name" '{{.State.ExitCode}}') and did not $goal"
		[ "$SECONDS" -lt "$deadline" ] || reject "$name" "it did not $goal within $seconds_max s"
		sleep 1
	done
	say "$source/$name:$version works on $platform"
}

is_healthy() {
	case $(inspect "$1" '{{.State.Status}} {{with .State.Health}}{{.Status}}{{else}}none{{end}}') in
	"running healthy") return 0 ;;
	"running unhealthy") reject "$1" "its health check fails" ;;
	"running none") reject "$1" "it has no health check" ;;
	*) return 1 ;;
	esac
}

# get PORT PATH: prints the body of a successful response from a port in the agent's network namespace.
get() {
	docker exec "$run-disco" node -e '
		const [port, path] = process.argv.slice(1);
		const options = { host: "127.0.0.1", port, path, headers: { host: "probe.localhost" }, signal: AbortSignal.timeout(5000) };
		http.get(options, (response) => (response.statusCode === 200 ? response.pipe(process.stdout) : process.exit(1)))
			.on("error", () => process.exit(1));' "$@"
}

is_registered() { [[ $(get 8500 /v1/catalog/service/probe) == *'"ServiceName":"probe"'* ]]; }
is_forwarding() { [[ $(get 8080 /v1/catalog/datacenters) == *'"dc1"'* ]]; }

platform=$(docker version --format '{{.Server.Os}}/{{.Server.Arch}}')
docker network create --internal "$run" >/dev/null
trap clean_up EXIT

for name in disco disco-edge disco-all; do start "$name" "$run"; done
for name in disco disco-edge disco-all; do wait_until "$name" "become healthy" is_healthy; done

# The other two images have no health check. The registrator registers the agent's HTTP API as the service "probe", and
# the balancer forwards a request to it.
services='{"probe": {"network_mode": "host", "expose": [8500], "environment": {"SERVICE_NAME": "probe"}}}'
start disco-registrator "container:$run-disco" -ip 127.0.0.1 -source "exec=echo '$services'" consul://127.0.0.1:8500
wait_until disco-registrator "register a service" is_registered

start disco-haproxy "container:$run-disco"
wait_until disco-haproxy "forward a request" is_forwarding
