#!/bin/sh
# Locks: one holder in the whole cluster, two holders, and a holder that dies.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq
agent

step "Five programs add 1 to the same number, one after the other, because each one holds the lock:"
echo 0 >"$work/number"
adders=""
for _ in 1 2 3 4 5; do
	disco lock jobs/add "number=\$(cat $work/number); sleep 0.05; echo \$((number + 1)) >$work/number" &
	adders="$adders $!"
done
for adder in $adders; do wait "$adder"; done
show cat "$work/number"
equal "$(cat "$work/number")" 5

step "A semaphore: at most two of four programs run at the same time:"
mkdir "$work/running"
crawlers=""
for number in 1 2 3 4; do
	# The first program waits for a second one, however long that one needs to start.
	disco lock -n 2 jobs/crawl "touch $work/running/$number; ls $work/running | grep -c . >>$work/counts
		until grep -qvx 1 $work/counts; do sleep 0.05; done; sleep 0.3; rm $work/running/$number" &
	crawlers="$crawlers $!"
done
for crawler in $crawlers; do wait "$crawler"; done
equal "$(grep -c . "$work/counts")" 4
equal "$(sort -n "$work/counts" | tail -n 1)" 2
echo "four ran, never more than two at the same time"

step "With the HTTP API, for programs in any language: a session holds a key."
session=$(curl -sSf -X PUT "http://$HOST:8500/v1/session/create" -d '{"Name": "me", "TTL": "10s", "LockDelay": "0s"}' | jq -r .ID)
other=$(curl -sSf -X PUT "http://$HOST:8500/v1/session/create" -d '{"Name": "you", "LockDelay": "0s"}' | jq -r .ID)
acquire() { curl -sSf -X PUT -d "$1" "http://$HOST:8500/v1/kv/jobs/leader?acquire=$2"; }
equal "$(acquire me "$session")" true
equal "$(acquire you "$other")" false
show disco kv get -detailed jobs/leader
echo "The first session ends, so the second one gets the lock."
curl -sSf -X PUT "http://$HOST:8500/v1/session/destroy/$session" >/dev/null
equal "$(acquire you "$other")" true
equal "$(disco kv get jobs/leader)" you
