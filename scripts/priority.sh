#!/bin/sh
# Runs a command with more processor time than others: scripts/priority.sh NICE COMMAND...
# With autogroups, Linux first divides the time between sessions, and `nice` only counts inside a session. A command that leads its own session
# therefore also changes the share of that session. Other users than root cannot raise a priority, and get the usual one.
set -eu
level=$1
shift
[ "$(id -u)" = 0 ] || exec "$@"
if [ -e /proc/self/autogroup ] && [ "$(cut -d ' ' -f 6 "/proc/$$/stat")" = $$ ]; then
	echo "$level" >"/proc/$$/autogroup" || echo "failed to change the priority of the session; continuing" >&2
fi
exec nice -n "$level" "$@"
