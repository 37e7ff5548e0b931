#!/usr/bin/env bash
# Runs a command with its own systemd (systemctl --user) in separate namespaces, because systemd is not process 1 where
# the tests run.
# Needs root and the package systemd. private-systemd.sh COMMAND...
set -euo pipefail
if [ "${1:-}" != --inside ]; then
	# This script is process 1 of the namespace, so everything that systemd has started ends with it.
	exec unshare --mount --pid --fork --mount-proc --cgroup --kill-child=KILL bash "$0" --inside "$@"
fi
shift
mount --make-rprivate /
mount -t tmpfs tmpfs /run
umount -R /sys/fs/cgroup 2>/dev/null || true
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mkdir -p /run/systemd/system /run/user /run/home
export XDG_RUNTIME_DIR=/run/user HOME=/run/home
/lib/systemd/systemd --user --log-target=console --log-level=err --unit=basic.target >/run/systemd.log 2>&1 &
for _ in $(seq 200); do
	[ ! -S /run/user/systemd/private ] || break
	sleep 0.05
done
systemctl --user show --property=Version >/dev/null || { cat /run/systemd.log >&2; exit 1; }
"$@"
