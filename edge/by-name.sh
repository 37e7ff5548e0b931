#!/bin/sh
# Runs disco-template in the images disco-haproxy and disco-all, with their variables and the user's files in
# /etc/disco.
set -eu
[ "${1:-}" = balancer ] || exec node /opt/disco/disco-template.js "$@"
# A custom template opens its own socket here, and HAProxy cannot replace the symlink to the built-in one's socket.
if [ -e /etc/disco/template.hcl ] || [ -e /etc/disco/haproxy.ctmpl ]; then rm -f /run/disco/haproxy.sock; fi
[ ! -e /etc/disco/template.hcl ] || exec node /opt/disco/disco-template.js -config /etc/disco/template.hcl
[ -z "${HAPROXY_TRUSTED_PROXIES:-}" ] || set -- "$@" -trusted-proxies="$HAPROXY_TRUSTED_PROXIES"
if [ -e /etc/disco/haproxy.ctmpl ]; then
	echo 'haproxy { socket = "/run/disco/haproxy.sock" config = "/run/disco/haproxy.cfg" }' >/run/disco/own.hcl
	set -- "$@" -names-only -source=/etc/disco/haproxy.ctmpl -config=/run/disco/own.hcl
fi
# A single malloc arena saves memory in Node. In HAProxy it saves none, and would make the threads share a lock.
export MALLOC_ARENA_MAX=1
exec node --optimize-for-size --max-semi-space-size=1 --v8-pool-size=1 /opt/disco/disco-template.js "$@" \
	-http-port="${HAPROXY_PORT:-8080}" -destination=/run/disco/haproxy.cfg -exec-env-denylist=MALLOC_ARENA_MAX
