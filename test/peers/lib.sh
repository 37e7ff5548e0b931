# Functions for the scripts in this folder, which run other people's programs against a disco agent. peers.test.ts
# starts each of them in a network with only loopback, where all their processes end with them.
set -uo pipefail
[ "$(ip -o link | wc -l)" = 1 ] || { echo "this script needs a network that has only loopback"; exit 1; }
# shellcheck source=scripts/check.sh
source scripts/check.sh
program=$PWD/dist/disco.js
work=$(mktemp -d)
chmod 1777 "$work"
cd "$work" || exit 1
export HOME=$work

disco() { node "$program" "$@"; }
api() { curl -fsS -H "X-Consul-Token: ${CONSUL_HTTP_TOKEN:-}" "${@:2}" "127.0.0.1:8500/v1/$1"; }
within() { local end=$((SECONDS + 90)); until "$@" 2>/dev/null; do [ $SECONDS -lt $end ] || { "$@"; return; }; sleep 0.5; done; }
# prints TEXT COMMAND...: succeeds if the command prints exactly this text.
prints() { local text; text=$("${@:2}"); [ "$text" = "$1" ] || { echo "expected $1, got $text" >&2; return 1; }; }
# healthy SERVICE TAG: prints the ports of the healthy instances that have this tag.
healthy() { api "health/service/$1?passing&tag=$2" | jq -r '[.[].Service.Port] | sort | join(" ")'; }

start_agent() {
	node "$program" agent -server -bootstrap -bind=127.0.0.1 -data-dir="$work/disco" "$@" >>agent.log 2>&1 &
	agent=$!
	within api kv/ready -X PUT >/dev/null
}

finish() {
	[ "$failed" = 0 ] || tail -n 15 ./*.log | cut -c1-300
	echo "$passed passed, $failed failed"
	# Programs that still write must not keep the folder alive.
	kill -KILL $(jobs -p) 2>/dev/null
	rm -rf "$work" 2>/dev/null
	[ "$failed" = 0 ]
}
