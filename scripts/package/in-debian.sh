#!/usr/bin/env bash
# Runs a script in a clean Debian with its own systemd and without a network: in-debian.sh ROOT SCRIPT
#
# ROOT is a directory that debootstrap created with the systemd package. It is not modified, because the script runs on
# an in-memory overlay. All processes that the script starts are killed when it exits, and its exit code is passed on.
# Needs root.
set -euo pipefail
if [ "${1:-}" != --inside ]; then
	status=$(mktemp)
	trap 'rm -f "$status"' EXIT
	unshare --mount --pid --fork --kill-child=KILL --cgroup --ipc --uts --net bash "$0" --inside "$1" "$2" "$status" || true
	exit "$(cat "$status")"
fi
root=$2 script=$3 status=$4
echo 1 >"$status"
mount --make-rprivate /
ip link set lo up
work=$(mktemp -d)
mount -t tmpfs tmpfs "$work"
mkdir "$work"/{upper,work,root}
mount -t overlay overlay -o "lowerdir=$root,upperdir=$work/upper,workdir=$work/work" "$work/root"
cd "$work/root"
mount -t proc proc proc
mount -t sysfs sysfs sys
mountpoint -q sys/fs/cgroup || mount -t tmpfs tmpfs sys/fs/cgroup
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do
	touch "dev/$device"
	mount --bind "/dev/$device" "dev/$device"
done
mkdir dev/shm dev/pts run/test
mount --bind "$(dirname "$script")" run/test
(
	for _ in $(seq 600); do
		[ ! -S run/systemd/private ] || break
		sleep 0.1
	done
	code=0
	chroot . env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin bash "/run/test/$(basename "$script")" || code=$?
	echo "$code" >"$status"
	# systemd is process 1 of the namespace, so everything exits with it.
	chroot . systemctl --force --force poweroff >/dev/null 2>&1 || true
) &
exec chroot . env -i container=disco-test PATH=/usr/sbin:/usr/bin:/sbin:/bin /lib/systemd/systemd --system --log-target=null </dev/null >/dev/null 2>&1
