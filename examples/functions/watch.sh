#!/bin/sh
# Watches run a command after each change. Events and disco exec reach all agents.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq
agent -hcl 'disable_remote_exec = false'

step "A watch runs a command for the first result and after each change, with the result as standard input."
start key disco watch -type key -key app/version "jq -r '.Key + \" is \" + (.Value | @base64d)' >>$work/versions"
disco kv put app/version 1 >/dev/null
eventually "the first value" 'grep -q "is 1" "$work/versions"'
disco kv put app/version 2 >/dev/null
eventually "the second value" 'grep -q "is 2" "$work/versions"'
show cat "$work/versions"

step "A watch for critical checks:"
start checks disco watch -type checks -state critical "jq -c 'map(.CheckID)' >>$work/critical"
eventually "nothing is critical" 'grep -qx "\[\]" "$work/critical"'
curl -sSf -X PUT "http://$HOST:8500/v1/agent/check/register" -d '{"Name": "backup", "TTL": "1h"}'
eventually "the new check is" 'grep -qx "\[\"backup\"\]" "$work/critical"'
show cat "$work/critical"

step "An event reaches all agents. A watch runs the deployment:"
start event disco watch -type event -name deploy "jq -r '.[].Payload // empty | @base64d' >>$work/deployed"
eventually "the handler ran once" '[ -e "$work/deployed" ]'
show disco event -name=deploy 1.2.3
eventually "the event" 'grep -qx 1.2.3 "$work/deployed"'
show cat "$work/deployed"

step "A command on every agent that allows it:"
show disco exec -wait=500ms echo hello
