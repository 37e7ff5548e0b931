#!/bin/sh
# DNS: services, tags, ports, nodes and addresses; only healthy instances are in the answers.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl dig
agent

step "Two instances of web start, with the tags v1 and v2 and a check each."
web web-1 9001
web web-2 9002
for number in 1 2; do
	disco services register -id "web-$number" -name web -address "$HOST" -port "900$number" -tag "v$number" >/dev/null
	curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/register" -d "{\"ID\": \"web-$number-up\", \"Name\": \"up\",
		\"ServiceID\": \"web-$number\", \"HTTP\": \"http://$HOST:900$number/health\", \"Interval\": \"1s\"}"
done
eventually "both in DNS" '[ "$(look web.service.consul SRV | grep -c .)" = 2 ]'

step "Addresses, and SRV records with ports (priority, weight, port, target):"
show_dns web.service.consul
show_dns web.service.consul SRV
step "The form of RFC 2782, by tag, and with the datacenter:"
show_dns _web._v2.service.consul SRV
show_dns v2.web.service.consul SRV
show_dns web.service.dc1.consul
step "A node, and the name of an address:"
show_dns consul.node.consul
show_dns -x "$HOST"
step "A prepared query for the instances with the tag v1:"
curl -sSf -X POST "http://$HOST:8500/v1/query" -d '{"Name": "old-web", "Service": {"Service": "web", "Tags": ["v1"]}}' >/dev/null
show_dns old-web.query.consul SRV
step "One becomes unhealthy and leaves the answers. disco dns shows the reason:"
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
eventually "one left" '[ "$(look web.service.consul SRV | grep -c .)" = 1 ]'
show_dns web.service.consul SRV
show disco dns web
equal "$(look v1.web.service.consul)" ""
