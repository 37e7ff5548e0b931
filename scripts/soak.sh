#!/usr/bin/env bash
# Runs real agents under load and faults: scripts/soak.sh [DURATION] [OPTION...] (test/soak/main.ts). Needs root.
# They have namespaces of their own for processes, mounts and the network, so that nothing is left when this script ends
# or is killed.
set -euo pipefail
cd "$(dirname "$0")/.."

if [ "$(id -u)" != 0 ]; then
	echo "the soak needs root for its namespaces" >&2
	exit 1
fi

# The owner's pid is not visible in the new namespace, so the engine's watcher would remove the engine as it starts.
unset DISCO_ENGINE_OWNER

# bash stays process 1, because Node would not reap the processes that Docker leaves behind.
# shellcheck disable=SC2016
exec unshare --net --mount --pid --fork --kill-child --mount-proc bash -ec '
	PATH=$PATH:/usr/sbin:/sbin
	mkdir -p /run/netns
	mount -t tmpfs tmpfs /run/netns
	ip link set lo up
	status=0
	"$@" || status=$?
	exit "$status"
' soak node --import tsx test/soak/main.ts "$@"
