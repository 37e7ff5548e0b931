#!/bin/sh
# Shows how disco replaces a Kubernetes Service: selector, port and targetPort, virtual address, headless names, probes,
# and variables such as REDIS_MASTER_SERVICE_HOST.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq dig
agent -enable-script-checks

step "1. Pods with labels are instances with metadata. The selector app: MyApp is a filter:"
for number in 1 2 3; do
	web "pod-$number" "937$number"
	app=$([ $number = 3 ] && echo Other || echo MyApp)
	curl -sSf -X PUT "http://$HOST:8500/v1/agent/service/register" -d "{\"ID\": \"pod-$number\", \"Name\": \"my-service\", \"Address\": \"$HOST\",
		\"Port\": 937$number, \"Meta\": {\"app\": \"$app\"}, \"Tags\": [\"$app\"],
		\"Check\": {\"Name\": \"readiness\", \"HTTP\": \"http://$HOST:937$number/health\", \"Interval\": \"200ms\", \"Timeout\": \"1s\",
		\"SuccessBeforePassing\": 1, \"FailuresBeforeCritical\": 3}}"
done
eventually "all are ready" '[ "$(ask "/health/service/my-service?passing" length)" = 3 ]'
show_api '/health/service/my-service?passing&filter=Service.Meta.app==MyApp' '[.[].Service.ID] | sort'

step "2. One address and port for all pods (port, targetPort) is disco connect, or examples/layer4 in the kernel:"
printf '$ disco connect -listen %s:8080 -service MyApp.my-service\n' "$HOST"
start proxy disco connect -listen "$HOST:8080" -service MyApp.my-service
pods() { for _ in 1 2 3 4 5 6; do curl -sSf "http://$HOST:8080/"; done | sort | uniq -c | awk '{ print $2 ": " $1 }'; }
eventually "both pods" '[ "$(pods | grep -c .)" = 2 ]'
pods

step "3. A headless Service is a name in DNS, with the addresses and ports of the pods:"
show_dns MyApp.my-service.service.consul SRV
equal "$(look MyApp.my-service.service.consul SRV | grep -c .)" 2

step "4. The readiness probe fails three times (failureThreshold: 3). The pod continues to run but gets no requests:"
curl -sSf -X PUT "http://$HOST:9371/break" >/dev/null
eventually "one is left" '[ "$(look MyApp.my-service.service.consul SRV | grep -c .)" = 1 ]'
eventually "one pod" '[ "$(pods)" = "pod-2: 6" ]'
pods
show_api /health/checks/my-service '.[] | select(.Status == "critical") | .Output'

step "5. exec and TCP probes are script and TCP checks. Exit code 0 is passing, 1 a warning, 2 critical:"
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/register" -d "{\"ID\": \"exec\", \"Name\": \"exec\", \"ServiceID\": \"pod-2\",
	\"Args\": [\"sh\", \"-c\", \"test -e $work/healthy || exit 2\"], \"Interval\": \"200ms\"}"
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/register" -d "{\"ID\": \"tcp\", \"Name\": \"tcp\", \"ServiceID\": \"pod-2\", \"TCP\": \"$HOST:9372\", \"Interval\": \"200ms\"}"
status() { ask /agent/checks ".[\"$1\"].Status"; }
eventually "tcp passes, exec fails" '[ "$(status tcp)$(status exec)" = "\"passing\"\"critical\"" ]'
touch "$work/healthy"
eventually "both pass" '[ "$(status tcp)$(status exec)" = "\"passing\"\"passing\"" ]'
show_api /agent/checks '[.[] | select(.ServiceID == "pod-2") | {(.Name): .Status}] | add'

step "6. disco-env sets the variables of a Service and follows changes. The service may start later than the program that uses it:"
start app disco-env -service redis-master -- sh -c 'env | grep ^REDIS_MASTER | sort; echo; exec sleep 1000'
register() { curl -sSf -X PUT "http://$HOST:8500/v1/agent/service/register" -d "{\"Name\": \"redis-master\", \"Address\": \"$1\", \"Port\": 6379}"; }
register 10.0.0.11
eventually "the variables" 'grep -q REDIS_MASTER_SERVICE_PORT "$work/app.log"'
cat "$work/app.log"
equal "$(grep -c REDIS_MASTER "$work/app.log")" 7
register 10.0.0.12
eventually "the new place" 'grep -q REDIS_MASTER_SERVICE_HOST=10.0.0.12 "$work/app.log"'
echo "moved: $(grep REDIS_MASTER_SERVICE_HOST "$work/app.log" | tail -n 1)"
