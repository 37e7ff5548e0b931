#!/bin/sh
# Prometheus reads the metrics of all four programs, and checks the alert rules.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq prometheus
agent -hcl 'telemetry { prometheus_retention_time = "60s" }'

# Three programs use the agent. Declared services stand for containers.
mkdir "$work/services"
declare_service() {
	printf '{ "image": "shop", "network_mode": "host", "expose": [%s], "environment": { "SERVICE_NAME": "shop" } }' "$2" >"$work/services/$1.json"
}
declare_service shop-1 9001
start registrator disco-registrator -http "$HOST:9501" -ip "$HOST" -source "dir=$work/services" "consul://$HOST:8500"
echo '{{ range service "shop" }}{{ .Address }}:{{ .Port }} {{ end }}' >"$work/shop.ctmpl"
start template disco-template -http "$HOST:9502" -template "$work/shop.ctmpl:$work/shop.txt:true"
template=$pid
disco kv put app/color blue >/dev/null
start env disco-env -http "$HOST:9503" -prefix app sleep 1000
eventually "the first service" 'grep -q 9001 "$work/shop.txt"'

step "A second instance appears. Each step of its way was measured:"
declare_service shop-2 9002
eventually "the second instance" 'grep -q 9002 "$work/shop.txt"'
# The programs report their steps separately.
traced() {
	way=$(disco trace -limit=1 shop)
	case $way in *"inspected the container"*"ran the command"*) ;; *) return 1 ;; esac
}
eventually "its way" traced
echo "$way"

# Prometheus looks every second here, so that you need not wait.
sed "s#HOST#$HOST#; s#ALERTS#$here/alerts.yaml#; s#15s#1s#" "$here/prometheus.yaml" >"$work/prometheus.yaml"
start prometheus prometheus --config.file="$work/prometheus.yaml" --storage.tsdb.path="$work/data" --web.listen-address="$HOST:9090"
prometheus() { curl -sSf -G "http://$HOST:9090/api/v1/$1" --data-urlencode "query=${2:-}"; }
step "Prometheus reads the metrics of all programs:"
reads_all() { [ "$(prometheus query 'count(sum_over_time(up[1m]) >= 3)' | jq -r '.data.result[0].value[1]')" = 4 ]; }
eventually "three answers of each program" reads_all
# On a busy machine a scrape can take longer than its second, and the program counts as down until the next one.
all_up() {
	up=$(prometheus query 'up == 1' | jq -r '.data.result[].metric | .job + " " + .instance' | sort)
	[ "$(echo "$up" | grep -c .)" = 4 ]
}
eventually "all programs are up" all_up
echo "$up"
step "No alert is raised:"
# Lists pending alerts, too, except those about speed: one pause of a busy machine makes them pending for a minute.
alerts() {
	prometheus alerts | jq -r '.data.alerts[] | select(.state == "firing" or (.labels.alertname | test("Blocked|Slow") | not))
		| .labels.alertname + " " + .labels.job' | sort -u | grep . || echo none
}
shows none alerts
step "disco-template ends:"
kill "$template"
shows "DiscoTargetDown disco-template" alerts
