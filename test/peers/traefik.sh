#!/bin/bash
# Traefik takes routes from the catalog and from keys. The last line is `N passed, N failed`.
source test/peers/lib.sh
start_agent
node -e 'require("node:http").createServer((_, response) => response.end("hello")).listen(5000, "127.0.0.1")' &
api kv/traefik/http/routers/keys/rule -X PUT -d 'Host(`first.test`)' >/dev/null
api kv/traefik/http/routers/keys/service -X PUT -d keys >/dev/null
api kv/traefik/http/services/keys/loadBalancer/servers/0/url -X PUT -d http://127.0.0.1:5000 >/dev/null
traefik --global.checkNewVersion=false --global.sendAnonymousUsage=false --entryPoints.web.address=127.0.0.1:8080 \
	--providers.consulCatalog.exposedByDefault=false --providers.consulCatalog.watch=true \
	--providers.consul.endpoints=127.0.0.1:8500 >traefik.log 2>&1 &

status() { curl -s -o /dev/null -w '%{http_code}' -H "Host: $1" 127.0.0.1:8080; }

api agent/service/register -X PUT -d '{"Name": "api", "Address": "127.0.0.1", "Port": 5000, "Check": {"TTL": "10m", "Status": "passing"},
	"Tags": ["traefik.enable=true", "traefik.http.routers.api.rule=Host(`api.test`)"]}'
check "a registered service is served" within prints 200 status api.test
api agent/check/fail/service:api -X PUT
check "a critical one is not" within prints 404 status api.test
api agent/check/pass/service:api -X PUT
check "it is served again when it passes" within prints 200 status api.test
check "a route in keys is served" within prints 200 status first.test
api kv/traefik/http/routers/keys/rule -X PUT -d 'Host(`second.test`)' >/dev/null
check "a changed key changes the route" within prints 200 status second.test
finish
