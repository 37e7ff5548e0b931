#!/bin/sh
# nginx as the load balancer: disco-template writes its configuration, tests it, and reloads nginx after each change.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq nginx
agent
export NGINX_LISTEN="$HOST:8080" NGINX_PID="$work/nginx.pid"

step "Two instances of shop start. disco-template renders nginx.ctmpl, tests the result, and starts nginx:"
register() {
	web "shop-$1" "900$1"
	curl -sSf -X PUT "http://$HOST:8500/v1/agent/service/register" -d "{\"ID\": \"shop-$1\", \"Name\": \"shop\", \"Address\": \"$HOST\",
		\"Port\": 900$1, \"Check\": {\"HTTP\": \"http://$HOST:900$1/health\", \"Interval\": \"200ms\"}}"
}
register 1
register 2
# A change while nginx is starting would end it, because it handles SIGHUP only after it has read its file.
eventually "both are healthy" '[ "$(ask "/health/service/shop?passing" length)" = 2 ]'
printf "\$ disco-template -template nginx.ctmpl:nginx.conf -check 'nginx -t -q -c {{.Src}}' -exec 'nginx ...' -exec-reload-signal SIGHUP\n"
start template disco-template -wait 50ms:500ms -template "$here/nginx.ctmpl:$work/nginx.conf" -check "nginx -t -q -c {{.Src}}" \
	-exec "exec nginx -g 'daemon off;' -c $work/nginx.conf" -exec-reload-signal SIGHUP
answers() { many 8 "http://shop.localhost:8080/" --resolve "shop.localhost:8080:$HOST" | sort | uniq -c | awk '{ print $2 ": " $1 }'; }
shows "shop-1: 4\nshop-2: 4" answers
step "One becomes unhealthy, then a third one starts:"
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
shows "shop-2: 8" answers
register 3
shows "shop-2: 4\nshop-3: 4" answers
step "A host without a service:"
curl -sS -H "Host: nobody.localhost" "http://$HOST:8080/"
