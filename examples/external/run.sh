#!/bin/sh
# External services, such as a managed database or a partner's host: they have no agent, but are found like all others.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl dig
agent
api=http://$HOST:8500/v1

step "1. The operator registers a node that exists only in the catalog, with a service:"
show curl -sS -X PUT -d '{"Datacenter":"dc1","Node":"google","Address":"www.google.com","Service":{"Service":"search","Port":80}}' "$api/catalog/register"
echo
step "DNS answers with a CNAME, and with the port in an SRV record:"
show_dns search.service.consul CNAME
show_dns search.service.consul SRV
equal "$(look search.service.consul CNAME)" www.google.com.

step "2. Another program checks the service and reports its status:"
web partner 9001
# report: checks the partner and writes the result into the catalog.
report() {
	if curl -sf -o /dev/null "http://$HOST:9001/health"; then status=passing; else status=critical; fi
	curl -sSf -o /dev/null -X PUT "$api/catalog/register" -d "{\"Node\": \"partner\", \"Address\": \"$HOST\",
		\"NodeMeta\": {\"external-node\": \"true\"}, \"Service\": {\"Service\": \"payment\", \"Port\": 9001},
		\"Check\": {\"Node\": \"partner\", \"CheckID\": \"payment-up\", \"Name\": \"answers\", \"Status\": \"$status\", \"ServiceID\": \"payment\"}}"
}
report
show_dns payment.service.consul
equal "$(look payment.service.consul)" "$HOST"
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
report
equal "$(look payment.service.consul)" ""
echo "unhealthy: no answer"
curl -sSf -X PUT "http://$HOST:9001/mend" >/dev/null

step "3. Simpler: one of our agents registers it, and checks it like its own services."
curl -sSf -X PUT "$api/agent/service/register" -d "{\"Name\": \"shipping\", \"Address\": \"$HOST\", \"Port\": 9001,
	\"Check\": {\"HTTP\": \"http://$HOST:9001/health\", \"Interval\": \"200ms\"}}"
eventually "it is in DNS" '[ "$(look shipping.service.consul)" = "$HOST" ]'
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
eventually "it is out of DNS" '[ -z "$(look shipping.service.consul)" ]'
echo "unhealthy: no answer, without any report"

step "Remove the first one:"
show curl -sS -X PUT -d '{"Node": "google"}' "$api/catalog/deregister"
echo
equal "$(look search.service.consul CNAME)" ""
