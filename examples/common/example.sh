# Functions of all examples, for POSIX sh: finds the programs, starts an agent, waits for results, and stops everything
# at the end.
#
#   . "$(dirname "$0")/../common/example.sh"
#
# HOST       address on which the example listens (default: 127.0.0.1). Use HOST=127.0.0.2 if an agent already runs
#            on this machine; macOS needs `sudo ifconfig lo0 alias 127.0.0.2 up` first.
# DISCO_DIST directory with the programs, if they are not on the PATH (default: dist).
# shellcheck shell=sh
HOST=${HOST:-127.0.0.1}
export HOST
root=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck disable=SC2034 # for the examples
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
pids=""

mkdir "$work/bin"
for program in disco disco-registrator disco-template disco-env; do
	command -v $program >/dev/null || ln -s "${DISCO_DIST:-$root/dist}/$program.js" "$work/bin/$program"
done
# Debian installs HAProxy, nginx and the monitoring plugins in folders that are not on every user's PATH.
PATH=$work/bin:$PATH:/usr/sbin:/usr/lib/nagios/plugins

# needs PROGRAM...: ends the example if a program is missing, because a check that cannot run must not count as a "no".
needs() {
	for program in "$@"; do
		command -v "$program" >/dev/null || { echo "this example needs $program; install it" >&2 && exit 1; }
	done
}

# Examples that change something outside of $work redefine this function.
undo() { :; }

finish() {
	status=$?
	trap - EXIT INT TERM PIPE
	undo
	if [ $status != 0 ]; then
		for log in "$work"/*.log; do
			[ ! -s "$log" ] || { printf -- '--- %s\n' "${log##*/}" && tail -n 20 "$log"; } >&2
		done
	fi
	for started in $pids; do kill "$started" 2>/dev/null || true; done
	wait
	rm -rf "$work"
	exit $status
}
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
# The reader of the output has closed it (| head).
trap 'exit 141' PIPE

# start NAME COMMAND...: runs a command in the background until the example ends. Its output is in $work/NAME.log, its
# process ID in $pid.
start() {
	log=$work/$1.log
	shift
	"$@" >"$log" 2>&1 </dev/null &
	pid=$!
	pids="$pid $pids"
}

port_is_taken() {
	echo "port 8500 of $HOST is already in use, probably by an agent; run the example with HOST=127.0.0.2" >&2
	[ "$(uname)" != Darwin ] || echo "on macOS, run first: sudo ifconfig lo0 alias 127.0.0.2 up" >&2
	exit 1
}

# agent [OPTION...]: starts an agent in development mode, with its HTTP API at $HOST:8500 and DNS at $HOST:8600.
agent() {
	if curl -s -o /dev/null "http://$HOST:8500/"; then
		port_is_taken
	fi
	start agent disco agent -dev -node consul -bind "$HOST" -client "$HOST" -log-level warn "$@"
	export CONSUL_HTTP_ADDR="$HOST:8500"
	eventually "the agent" 'curl -sf "$HOST:8500/v1/health/service/consul" | grep -q ServiceName'
}

# web NAME PORT: starts a web server that answers with its name. PUT /break makes it unhealthy (503), PUT /mend healthy.
# Its process ID is in $pid.
web() {
	start "$1" node "$root/examples/common/web.mjs" "$1" "$HOST" "$2"
	listening="http://$HOST:$2/"
	eventually "$1 at $listening" 'curl -s -o /dev/null "$listening"'
}

# load_balancer OPTION...: runs disco-template with these options, which writes haproxy.cfg from haproxy.ctmpl. Each new
# file starts a new HAProxy, which takes over the ports, and lets the old one finish its requests (-sf). The signal
# SIGUSR2 to the master process would be lost while HAProxy is still reloading.
load_balancer() {
	undo() {
		# Stop disco-template first, because it can start another HAProxy.
		kill "$template" 2>/dev/null && wait "$template" || true
		[ ! -s "$work/haproxy.pid" ] || kill "$(cat "$work/haproxy.pid")" 2>/dev/null || true
	}
	reload="haproxy -D -p $work/haproxy.pid -f $work/haproxy.cfg -sf \$(cat $work/haproxy.pid 2>/dev/null)"
	export HAPROXY_SOCKET_DIR="$work"
	start template disco-template -wait 50ms:500ms -template "$here/haproxy.ctmpl:$work/haproxy.cfg:$reload" "$@"
	template=$pid
}

# many COUNT URL [CURL OPTION...]: sends COUNT requests and prints the answers.
many() {
	count=$1 url=$2
	shift 2
	for _ in $(seq "$count"); do printf 'url = "%s"\n' "$url"; done | curl -sSf -K - "$@"
}

# eventually WHAT CONDITION: repeats the condition (a shell command) until it succeeds. Ends the example after half a
# minute.
eventually() {
	tries=0
	until eval "$2" >/dev/null 2>&1; do
		tries=$((tries + 1))
		if [ $tries -ge 130 ]; then
			echo "gave up waiting for: $1" >&2
			exit 1
		fi
		# A condition starts programs, which take CPU time from what it waits for.
		if [ $tries -le 15 ]; then sleep 0.1; else sleep 0.3; fi
	done
}

# shows EXPECTED COMMAND...: repeats the command until it prints the expected text, and prints this text. Another run
# could print something else, because the old and the new process of a load balancer both accept connections for a
# moment after a reload.
shows() {
	expected=$(printf '%b' "$1")
	shift
	# shellcheck disable=SC2034 # for the condition
	repeated=$*
	eventually "$expected" '[ "$($repeated)" = "$expected" ]'
	printf '%s\n' "$expected"
}

# equal FOUND EXPECTED: ends the example if they differ.
equal() {
	if [ "$1" != "$2" ]; then
		printf 'found: %s\nexpected: %s\n' "$1" "$2" >&2
		exit 1
	fi
}

step() { printf '\n%s\n' "$*"; }

# show COMMAND...: prints the command and runs it.
show() {
	printf '$ %s\n' "$*"
	"$@"
}

# look NAME [TYPE]: prints the agent's DNS answer, sorted. show_dns also prints the command.
look() {
	records=$(dig +short +time=2 +tries=2 "@$HOST" -p 8600 "$@") || { echo "dig has failed with status $?" && return 1; }
	[ -z "$records" ] || printf '%s\n' "$records" | sort
}
show_dns() {
	printf '$ dig +short @%s -p 8600 %s\n' "$HOST" "$*"
	look "$@"
}

# ask PATH [FILTER]: prints the answer of the agent's API, filtered by jq. show_api also prints the command.
ask() { curl -sSf "http://$HOST:8500/v1$1" | jq -c "${2:-.}"; }
show_api() {
	printf "$ curl '%s:8500/v1%s'%s\n" "$HOST" "$1" "${2:+ | jq '$2'}"
	ask "$@"
}
