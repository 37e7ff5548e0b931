#!/bin/sh
# sh apply-iptables.sh FILE: activates the rules in FILE (made from iptables.ctmpl) and adds the jumps to them. Needs
# root.
# IPTABLES selects iptables-legacy or iptables-nft (default: iptables).
set -eu
iptables=${IPTABLES:-iptables}

"$iptables-restore" --wait --noflush "$1"

# Only the status 1 means that the jump is missing. After any other failure, another one would pile up.
hook() {
	status=0
	message=$("$iptables" --wait -t "$1" -C "$2" -j DISCO 2>&1) || status=$?
	[ $status -le 1 ] || { echo "$message" >&2 && exit $status; }
	[ $status = 0 ] || "$iptables" --wait -t "$1" -I "$2" -j DISCO
}
hook nat PREROUTING
hook nat OUTPUT
hook filter FORWARD
hook filter OUTPUT
