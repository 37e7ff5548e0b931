#!/bin/sh
# Leader election: one of several equal workers leads. When it exits or dies, another one takes over.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq
agent

step "1. For any program: disco lock runs it only while it holds the lock."
for number in 1 2; do
	start "plain-$number" disco lock plain/leader "echo plain-$number leads >>$work/plain; exec sleep 1000"
	eval "plain_$number=$pid"
	eventually "plain-$number waits or leads" "[ \"\$(ask /session/list length)\" = $number ]"
done
eventually "one leads" '[ -s "$work/plain" ]'
first=$(sed -n 's/plain-\(.\) leads/\1/p' "$work/plain")
echo "the leader gets SIGTERM, and the next one starts"
eval "kill \$plain_$first"
eventually "the other one leads" '[ "$(grep -c . "$work/plain")" = 2 ]'
show cat "$work/plain"
equal "$(sort -u "$work/plain" | grep -c .)" 2

step "2. In the program (worker.mjs): each of three workers has a session that depends on its own check."
for number in 1 2 3; do
	start "worker-$number" node "$here/worker.mjs" "worker-$number" "$HOST" "900$number"
	eval "worker_$number=$pid"
done
# The leader's name, while its session is alive.
leader() { ask "/kv/workers/leader" '.[0] | select(.Session) | .Value | @base64d' | tr -d '"'; }
eventually "a leader" '[ -n "$(leader)" ]'
first=$(leader)
echo "$first leads"
step "It dies without notice (kill -9):"
eval "kill -9 \$worker_${first#worker-}"
eventually "another leader" '[ -n "$(leader)" ] && [ "$(leader)" != "$first" ]'
echo "$(leader) leads"
step "Other programs read the key, or wait for it to change:"
show disco kv get workers/leader
