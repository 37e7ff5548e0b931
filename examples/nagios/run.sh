#!/bin/sh
# Nagios plugins as script checks: they exit with 0, 1 or 2 and print a line.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq dig check_http
touch "$work/backup"
sed "s#HOST#$HOST#g; s#BACKUP#$work/backup#" "$here/checks.json" >"$work/checks.json"
agent -enable-local-script-checks -config-file "$work/checks.json"
web web 9001
process=$pid
seen() { ask /agent/checks ".[\"$1\"] | [.Status, (.Output | split(\"\n\")[0])]"; }
becomes() { eventually "$1 $2" "seen $1 | grep -q '\"$2\"'" && printf '%-12s ' "$1" && seen "$1"; }

step "All checks pass:"
for check in web-http web-process web-backup load; do becomes $check passing; done
eventually "it is in DNS" '[ -n "$(look web.service.consul)" ]'
step "The backup is two hours old, which is a warning. The service stays in DNS:"
node -e 'const time = Date.now() / 1000 - 7200; fs.utimesSync(process.argv[1], time, time)' "$work/backup"
becomes web-backup warning
equal "$(look web.service.consul)" "$HOST"
step "The web server is unhealthy, so the check is critical and the service leaves DNS:"
curl -sSf -X PUT "http://$HOST:9001/break" >/dev/null
becomes web-http critical
eventually "it is out of DNS" '[ -z "$(look web.service.consul)" ]'
step "Its process ends:"
kill "$process"
becomes web-process critical
