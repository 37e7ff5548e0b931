#!/bin/sh
# Four ways to register a service: by HTTP, by file, by the service itself, and by a third party.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq python3
# The published file expects the check in /usr/local/bin, but here it is next to this script. A shorter interval saves
# time.
sed "s#/usr/local/bin#$here#; s/10s/500ms/" "$here/redis.json" >"$work/redis.json"
export REDIS_HOST="$HOST"
agent -enable-local-script-checks -config-file "$work/redis.json"
register() { show curl -sS -X PUT --data-binary "@$here/$1" "http://$HOST:8500/v1/agent/service/register"; }
passing() { ask "/health/service/$1?passing" "map(.Service.ID)"; }

step "1. The operator registers services by HTTP:"
register api.json
register service1.json
register http1_checkhttp.json
show_api /agent/services '[.[] | {ID, Service, Address, Port, Tags}] | sort_by(.ID) | .[]'

step "2. The operator writes a file (redis.json). Its script check is critical until the port answers:"
check() { ask /agent/checks '.["service:redis"] | [.Status, .Output]'; }
eventually "the check ran" 'check | grep -q Connection'
check
start redis node -e "require('net').createServer((s) => s.end()).listen(8000, '$HOST')"
eventually "redis is passing" '[ "$(passing redis)" = "[\"redis\"]" ]'
check

step "3. The service registers itself with the typed client (self.mjs):"
start self node "$here/self.mjs" "$HOST" 9001
self=$pid
eventually "it is passing" '[ "$(passing self)" = "[\"self-9001\"]" ]'
show_api "/health/service/self?passing" '.[].Service | {ID, Service, Address, Port}'
kill "$self"
eventually "it is gone" '[ "$(ask /catalog/service/self)" = "[]" ]'
echo "it deregistered itself after SIGTERM"

step "4. A third party, disco-registrator, registers it. Here it reads a file (services/third-party.json) instead of Docker's events:"
web third-party 9002
start registrator disco-registrator -source "dir=$here/services" -ip "$HOST" "consul://$HOST:8500"
eventually "it is passing" '[ "$(ask "/health/service/third-party?passing" length)" = 1 ]'
show_api "/health/service/third-party?passing" '.[].Service | {Service, Address, Port, Tags}'
