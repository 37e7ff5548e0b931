#!/usr/bin/env bash
# A private Docker engine in its own network namespace, for tests. It uses no image registry and no port of this
# machine.
#
#   scripts/docker-engine.sh start FOLDER [INDEX]   starts it; FOLDER/env then sets DISCO_NETNS and the variables
#                                                   for its clients
#   scripts/docker-engine.sh run FOLDER COMMAND...  runs COMMAND in its network namespace with these variables
#   scripts/docker-engine.sh restart FOLDER         restarts the daemon with live-restore, so containers keep running
#   scripts/docker-engine.sh stop FOLDER            stops it and removes the namespace and FOLDER
#
# INDEX (0-63, default 0) numbers bridges and namespaces, so that several engines can run. Needs root, dockerd,
# iproute2.
# DISCO_DOCKER chooses the engine (docs/internals/testing.md): newest (the default) or old.
# If DISCO_ENGINE_OWNER is a process ID, the engine is stopped when that process ends, even if it is killed.
set -euo pipefail

tools=${DISCO_TOOLS:-$HOME/.cache/disco-tools}

usage() {
	sed -n '2,10p' "$0" | sed 's/^# \{0,1\}//'
	exit 2
}

start() {
	local folder=$1 index=${2:-0}
	mkdir -p "$folder"
	folder=$(cd "$folder" && pwd)
	# The watcher has its own session and network, so that it outlives the owner's process group and an outer engine.
	if [ -n "${DISCO_ENGINE_OWNER:-}" ]; then
		setsid --fork unshare --net bash "$0" stop_after "$folder" "$DISCO_ENGINE_OWNER" </dev/null >"$folder/watcher.log" 2>&1
	fi
	# Docker waits for the disk several times for each container and layer, and nothing here has to survive a crash.
	# Only stored files use memory. The size leaves room for a lane's images, because agents warn below 2 GiB.
	mkdir -p "$folder/data"
	mount -t tmpfs -o size=8g,mode=0710 disco-engine "$folder/data"
	local namespace="disco-engine-$index-$$"
	ip netns add "$namespace"
	printf '%s\n' "$namespace" >"$folder/netns"
	ip netns exec "$namespace" ip link set lo up
	# Published ports and container DNS need a default route. It may lead nowhere.
	ip netns exec "$namespace" sh -c "
		ip link add v0 type veth peer name v1
		ip addr add 10.77.$index.2/24 dev v0
		ip link set v0 up && ip link set v1 up
		ip route add default via 10.77.$index.1 dev v0"

	write_env "$folder" "$namespace" "$index" "${DISCO_DOCKER:-newest}"
	echo '{}' >"$folder/daemon.json"
	start_daemon "$folder" || { stop "$folder" && exit 1; }
}

# The old engine gets the installed client, Compose 2.40 and the legacy builder. The newest gets current clients and
# BuildKit.
write_env() {
	local folder=$1 namespace=$2 index=$3 version=$4
	local clients=$tools/compose-newest plugins=(docker-compose docker-buildx) buildkit=1 plugin
	[ "$version" != old ] || clients=$tools/bin plugins=(docker-compose) buildkit=0

	mkdir -p "$folder/client/cli-plugins"
	for plugin in "${plugins[@]}"; do ln -s "$clients/$plugin" "$folder/client/cli-plugins/"; done

	cat >"$folder/env" <<-ENV
		export DOCKER_HOST=unix://$folder/docker.sock DOCKER_CONFIG=$folder/client DOCKER_BUILDKIT=$buildkit
		export DISCO_NETNS=$namespace DISCO_DOCKER=$version PATH="$clients:\$PATH"
		bridge=172.30.$index.1/24
	ENV
}

# Sets `daemon` to the command of the engine that DISCO_DOCKER names.
choose_daemon() {
	case $DISCO_DOCKER in
	newest)
		daemon=("$tools/bin/dockerd-newest" --userland-proxy-path "$tools/bin/docker-proxy-newest"
			--feature containerd-snapshotter=true --storage-driver overlayfs)
		;;
	old) daemon=(dockerd --storage-driver overlay2) ;;
	*) echo "docker-engine: DISCO_DOCKER must be newest or old" >&2 && return 1 ;;
	esac
}

# start_daemon FOLDER [LAUNCHER]
start_daemon() {
	local folder=$1 launcher=${2:-env} daemon bridge
	# shellcheck disable=SC1091
	. "$folder/env"
	choose_daemon || return 1

	# Use nsenter, because `ip netns exec` mounts a new /sys without the cgroups, and dockerd then refuses to start.
	"$launcher" nsenter --net="/var/run/netns/$DISCO_NETNS" "${daemon[@]}" --data-root "$folder/data" --exec-root "$folder/exec" \
		-H "$DOCKER_HOST" --pidfile "$folder/dockerd.pid" --log-level warn --bip "$bridge" --config-file "$folder/daemon.json" \
		>>"$folder/dockerd.log" 2>&1 </dev/null &

	local launched=$! waited=0
	until docker version >/dev/null 2>&1; do
		if ! kill -0 "$launched" 2>/dev/null || [ "$waited" -ge 300 ]; then
			echo "docker-engine: dockerd did not start; the end of its log:" >&2
			tail -n 20 "$folder/dockerd.log" >&2
			return 1
		fi
		waited=$((waited + 1))
		sleep 0.1
	done
}

run() {
	local folder=$1
	shift
	# shellcheck disable=SC1091
	. "$folder/env"
	exec nsenter --net="/var/run/netns/$DISCO_NETNS" "$@"
}

stop_daemon() {
	local folder=$1 pid waited=0
	if [ -f "$folder/dockerd.pid" ]; then
		pid=$(cat "$folder/dockerd.pid")
		kill "$pid" 2>/dev/null || true
		while kill -0 "$pid" 2>/dev/null && [ "$waited" -lt 200 ]; do
			waited=$((waited + 1))
			sleep 0.1
		done
		kill -9 "$pid" 2>/dev/null || true
	fi
}

# set_live_restore FOLDER true|false
set_live_restore() {
	local folder=$1 wanted=$2 attempt
	echo "{\"live-restore\": $wanted}" >"$folder/daemon.json"
	kill -HUP "$(cat "$folder/dockerd.pid")"

	for attempt in $(seq 100); do
		[ "$(docker info -f '{{.LiveRestoreEnabled}}')" != "$wanted" ] || return 0
		sleep 0.1
	done
	echo "docker-engine: live-restore is not $wanted after $attempt attempts" >&2
	return 1
}

# Turns live-restore off again, because `stop` must stop the containers.
restart() {
	local folder=$1
	# shellcheck disable=SC1091
	. "$folder/env"

	set_live_restore "$folder" true
	stop_daemon "$folder"
	# The next test file needs the daemon, so it must not end with this test's process group.
	start_daemon "$folder" setsid
	set_live_restore "$folder" false
}

# Kills what a killed daemon leaves in its namespace: the shims, and their children, which are the containers.
remove_namespace() {
	local namespace=$1 pid
	for pid in $(ip netns pids "$namespace"); do
		# shellcheck disable=SC2046
		kill -9 $(ps -o pid= --ppid "$pid") "$pid" || true
	done
	ip netns delete "$namespace"
}

# stop_after FOLDER PID
stop_after() {
	local folder=$1 owner=$2
	while [ -d "$folder" ] && kill -0 "$owner"; do sleep 1; done
	[ ! -d "$folder" ] || stop "$folder"
}

stop() {
	local folder=$1
	stop_daemon "$folder"
	if [ -f "$folder/netns" ]; then remove_namespace "$(cat "$folder/netns")" 2>/dev/null || true; fi
	# Unmount the layers of containers that are still mounted; otherwise the directory cannot be removed.
	awk -v prefix="$folder/" 'index($2, prefix) == 1 { print $2 }' /proc/mounts | sort -r | xargs -r -n 1 umount -l 2>/dev/null || true
	rm -rf "$folder"
}

[ $# -ge 2 ] || usage
action=$1
shift
case $action in
start | run | restart | stop | stop_after) "$action" "$@" ;;
*) usage ;;
esac
