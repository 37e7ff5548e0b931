#!/bin/sh
# Blue/green and canary: tags tell two versions of a service apart, and keys set how many requests each one gets from
# HAProxy.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl dig haproxy
agent

step "Version 1 runs as blue (two instances). disco-template configures HAProxy."
run_color() {
	for number in 1 2; do
		web "$1-$number" "9$2$number"
		curl -sSf -X PUT "http://$HOST:8500/v1/agent/service/register" -d "{\"ID\": \"$1-$number\", \"Name\": \"web\", \"Address\": \"$HOST\",
			\"Port\": 9$2$number, \"Tags\": [\"$1\"], \"Check\": {\"HTTP\": \"http://$HOST:9$2$number/health\", \"Interval\": \"200ms\"}}"
	done
}
run_color blue 00
load_balancer -check "haproxy -c -q -f {{.Src}}"
# Counts which colours answer 100 requests: "blue 100".
shares() { many 100 "http://$HOST:8080/" | sed 's/-.*//' | sort | uniq -c | awk '{ printf "%s%s %s", (NR > 1 ? ", " : ""), $2, $1 } END { print "" }'; }
shows "blue 100" shares

step "Version 2 starts as green. It is healthy and has a name in DNS, but gets no requests yet. The header X-Color reaches it:"
run_color green 10
eventually "green is there" '[ "$(look green.web.service.consul SRV | grep -c .)" = 2 ] && grep -q green-2 "$work/haproxy.cfg"'
green() { curl -sSf -H "X-Color: green" "http://$HOST:8080/"; }
shows green-1 green
shows "blue 100" shares

step "Canary: green gets a tenth of the requests."
show disco kv put web/canary 10
shows "blue 90, green 10" shares

step "Green goes live, then blue again:"
show disco kv put web/live green
show disco kv put web/canary 0
shows "green 100" shares
show disco kv put web/live blue
shows "blue 100" shares
