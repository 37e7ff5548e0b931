#!/usr/bin/env bash
# Boots a machine with systemd and Docker in separate namespaces: systemd-machine.sh DEBIAN DISK
#
# The machine is a copy of the clean Debian in DEBIAN, with this machine's /usr mounted read-only. Its network leads
# nowhere. DISK/root keeps its files between boots, and DISK/pid names its process 1. Needs root.
set -euo pipefail
debian=$1 disk=$2 stage=${3:-outside}
root=$disk/root

create_disk() {
	mkdir -p "$root"/{usr,opt/local/bin}
	tar -c -C "$debian" --exclude=./usr --exclude=./var/cache --exclude=./var/lib/apt . | tar -x -C "$root"
	cp -a /etc/{alternatives,haproxy,nginx} "$root/etc"
	rm -f "$root"/etc/nginx/sites-enabled/*
	mkdir -p "$root"/var/{lib/haproxy/dev,lib/nginx,log/nginx}
	echo '127.0.0.1 localhost' >"$root/etc/hosts"
	: >"$root/etc/resolv.conf"

	groupadd --prefix "$root" --system docker
	useradd --prefix "$root" --system --user-group haproxy
	printf '#!/bin/sh\nexec "$@"\n' | install /dev/stdin "$root/opt/local/bin/sudo"

	# These units would change the kernel or the disks, which the machine shares.
	systemctl -q --root "$root" mask systemd-{sysctl,binfmt,modules-load,udevd,udev-trigger,pstore,repart,remount-fs}.service \
		systemd-random-seed.service systemd-journald-audit.socket timers.target
}

if [ "$stage" = outside ]; then
	[ -d "$root" ] || create_disk
	cgroup=$(mktemp -d "$(findmnt -n -f -t cgroup2 -o TARGET)/disco-machine-XXXXXX")
	chmod 755 "$cgroup"
	trap 'find "$cgroup" -depth -type d -delete' EXIT
	(
		echo $BASHPID >"$cgroup/cgroup.procs"
		exec unshare --mount --pid --fork --kill-child=KILL --cgroup --ipc --uts --net bash "$0" "$debian" "$disk" inside
	)
	exit
fi

# /proc still belongs to the outer namespace.
read -r pid _ </proc/self/stat
ip link set lo up
ip link add eth0 type veth peer name eth1
ip addr add 10.78.0.2/24 dev eth0
ip link set eth0 up && ip link set eth1 up
ip route add default via 10.78.0.1

mount --bind "$root" "$root"
cd "$root"
mount --bind -o ro /usr usr
mount --bind opt/local usr/local
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev

# Docker does not work in a chroot.
pivot_root . mnt
exec 3>"/mnt$disk/pid"
umount -l /mnt
mount --make-rshared /
echo "$pid" >&3
exec env -i container=disco-test /lib/systemd/systemd --system 3>&-
