#!/bin/sh
# With etcd instead of an agent: a sidekick and disco-registrator write services into etcd, disco-template reads them,
# and HAProxy balances the load.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq haproxy etcd
export ETCD="http://$HOST:2379"
peer=http://$HOST:2380
start etcd etcd --data-dir "$work/etcd" --listen-client-urls "$ETCD" --advertise-client-urls "$ETCD" --listen-peer-urls "$peer" \
	--initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" --logger=zap
eventually "etcd" 'curl -sf "$ETCD/health" | grep -q true'
# Prints the keys below a prefix with their values. The range ends before "0", the character after "/".
keys() {
	curl -sSf -X POST "$ETCD/v3/kv/range" -d "{\"key\": \"$(printf %s/ "$1" | base64)\", \"range_end\": \"$(printf '%s0' "$1" | base64)\"}" |
		jq -r '.kvs[]? | (.key | @base64d) + " = " + (.value | @base64d)'
}

step "1. Two Apaches start. Each has a sidekick that writes its address into etcd while it answers (time-to-live: 2 s):"
for number in 1 2; do
	web "apachet-$number" "808$number"
	eval "apachet_$number=$pid"
	TTL=2 PAUSE=0.5 start "sidekick-$number" sh "$here/sidekick.sh" apachet "$HOST" "808$number"
	eval "sidekick_$number=$pid"
done
eventually "both are in etcd" '[ "$(keys /services/apachet | grep -c .)" = 2 ]'
keys /services/apachet

step "2. disco-registrator writes another service into etcd, without a sidekick:"
web web-1 9001
echo '{ "network_mode": "host", "expose": [9001], "environment": { "SERVICE_NAME": "web" } }' >"$work/web.json"
printf '$ disco-registrator -ip %s etcd3://%s:2379/services\n' "$HOST" "$HOST"
mkdir "$work/declared" && mv "$work/web.json" "$work/declared"
start registrator disco-registrator -owner here -source "dir=$work/declared" -ip "$HOST" "etcd3://$HOST:2379/services"
eventually "it is in etcd" '[ "$(keys /services/web | grep -c .)" = 1 ]'
keys /services/web

step "3. disco-template reads etcd and configures HAProxy:"
printf '$ disco-template -source etcd=%s:2379 -template "haproxy.ctmpl:haproxy.cfg:haproxy ..."\n' "$HOST"
load_balancer -source "etcd=$HOST:2379" -check "haproxy -c -q -f {{.Src}}"
answers() { many 8 "http://$HOST:8080/${1:-}" | sort | uniq -c | awk '{ print $2 ": " $1 }'; }
shows "apachet-1: 4\napachet-2: 4" answers apachet
shows "web-1: 8" answers

step "4. One Apache becomes unhealthy, and its sidekick removes it:"
curl -sSf -X PUT "http://$HOST:8081/break" >/dev/null
shows "apachet-2: 8" answers apachet
curl -sSf -X PUT "http://$HOST:8081/mend" >/dev/null
eventually "both answer" '[ "$(answers apachet | grep -c .)" = 2 ]'
step "5. A machine dies with its sidekick. The time-to-live removes it; until then HAProxy sends its requests to the other one:"
eval "kill -9 \$apachet_2 \$sidekick_2"
answers apachet
eventually "it is out" '[ "$(keys /services/apachet | grep -c .)" = 1 ]'
keys /services/apachet
shows "apachet-1: 8" answers apachet
