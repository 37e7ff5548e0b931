#!/bin/sh
# Script, HTTP, TCP and TTL checks: each one passes and fails, and DNS follows.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq dig
agent -enable-local-script-checks -config-file "$here/web-app.json" -hcl "services = [{ name = \"job\", check = {
	id = \"job\", interval = \"200ms\", args = [\"sh\", \"$work/job.sh\"] } }]"
status() { ask "/agent/checks" ".[\"$1\"].Status" | tr -d '"'; }
becomes() { eventually "$1 $2" "[ \"\$(status $1)\" = $2 ]" && printf '%-10s %s\n' "$1" "$2"; }

step "A TTL check is critical if no report arrives in time. This one, from web-app.json, belongs to the node:"
web web-1 9001
web_process=$pid
curl -sSf -X PUT "http://$HOST:8500/v1/agent/service/register" -d "{\"Name\": \"web\", \"Address\": \"$HOST\", \"Port\": 9001, \"Checks\": [
	{\"CheckID\": \"web-http\", \"HTTP\": \"http://$HOST:9001/health\", \"Interval\": \"200ms\"},
	{\"CheckID\": \"web-tcp\", \"TCP\": \"$HOST:9001\", \"Interval\": \"200ms\"}]}"
show cat "$here/web-app.json"
becomes web-app critical
eventually "the catalog knows" '[ "$(ask /health/service/web length)" = 1 ]'
equal "$(look web.service.consul)" ""
echo "DNS returns no service of a node with a critical check"
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/pass/web-app?note=fine"
becomes web-app passing
eventually "DNS follows" '[ "$(look web.service.consul)" = "$HOST" ]'
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/register" -d '{"Name": "hasty", "TTL": "300ms", "Status": "passing", "ServiceID": "web"}'
becomes hasty critical
show_api /agent/checks '.hasty.Output'
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/deregister/hasty"

step "HTTP and TCP checks of a web server that becomes unhealthy and then exits:"
becomes web-http passing
becomes web-tcp passing
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
becomes web-http critical
eventually "DNS follows" '[ -z "$(look web.service.consul)" ]'
kill "$web_process"
becomes web-tcp critical

step "A script check: exit code 0 is passing, 1 a warning, any other critical."
for result in "0 passing" "1 warning" "2 critical"; do
	# The check may run at any moment, so its output and its exit code change in one step.
	echo "echo it went ${result#* }; exit ${result% *}" >"$work/next.sh"
	mv "$work/next.sh" "$work/job.sh"
	becomes job "${result#* }"
	show_api /agent/checks '.job.Output'
done
