#!/bin/sh
# Restarts this machine's containers that have the label restart-unhealthy=true, if their health check was critical in
# several runs in a row. Run it once a minute (docs/recipes/restart-unhealthy.md). It needs curl, docker, flock and jq.
set -eu
umask 077

: "${FAILURES:=3}" "${RESTARTS:=3}" "${START_SECONDS:=300}" "${AGENT:=http://127.0.0.1:8500}"
token_file=$HOME/restart-unhealthy.token
state=$HOME/.local/state/restart-unhealthy

fail() {
	echo "stopped, because $1" >&2
	exit 1
}

# get PATH FILE: saves the agent's response. A missing key is saved as an empty list, and any other error ends the run.
get() {
	status=$(printf 'X-Consul-Token: %s\n' "$token" |
		curl -sS --noproxy '*' -m 20 -H @- -D headers -o "$2" -w '%{http_code}' "$AGENT/v1/$1") ||
		fail "the agent at $AGENT does not respond"

	case $status:$1 in
	200:*) ;;
	404:kv/*) echo '[]' >"$2" ;;
	*) fail "/v1/$1 returned $status: $(cat "$2")" ;;
	esac

	# The hidden entry could be the check that announces maintenance.
	if grep -qi '^X-Consul-Results-Filtered-By-ACLs: true' headers; then
		fail "the token may not read all of /v1/$1; let it read all services and nodes"
	fi
}

# Sets `reason` to the name of the container's critical check, or to nothing if the container must be left alone.
find_reason() {
	get agent/services services.json
	get agent/checks checks.json

	# The registrator marks each service with NODE:CONTAINER. The check of a HEALTHCHECK is also critical while the
	# container starts or the registrator is down, so only Docker's word "unhealthy" counts.
	reason=$(jq -r --arg name "$name" --slurpfile services services.json '
		def is_own: $services[0][.ServiceID].Meta.disco_container == "\(.Node):\($name)";
		def is_exempt: .CheckID | test("^(_node_maintenance$|_service_maintenance:|_unconfirmed:)");
		def has_failed: .Status == "critical" and
			(if .CheckID | startswith("docker:") then .Output | startswith("unhealthy") else true end);

		map(select(is_own or .CheckID == "_node_maintenance"))
		| if any(is_exempt) then empty else first(.[] | select(has_failed) | .CheckID) end' checks.json)
	[ -n "$reason" ] || return 0

	# disco deploy holds this lock while it runs. A consistent read fails without a leader, so it is also made for
	# containers outside of Compose.
	get "kv/disco/routes/state/deploy/$project/lock?consistent" lock.json
	holder=$(jq -r '.[].Session // empty' lock.json)
	[ -z "$holder" ] || reason=
}

# Restarts the container unless it has reached its limit. Each line of the file `restarts` is "TIME ID NAME".
restart() {
	now=$(date +%s)
	awk -v since=$((now - 86400)) '$1 > since' restarts >restarts.new
	count=$(awk -v id="$id" '$2 == id { count++ } END { print count + 0 }' restarts.new)
	if [ "$count" -ge "$RESTARTS" ]; then
		echo "not restarting $name, because it has reached the limit of $RESTARTS restarts in 24 hours"
		return
	fi

	# The attempt is recorded first, so that it counts even if Docker fails or this script is killed.
	echo "$now $id $name" >>restarts.new
	mv restarts.new restarts
	echo "restarting $name ($((count + 1)) of $RESTARTS), because its check $reason stays critical"
	docker restart "$id" >/dev/null
}

for number in "$FAILURES" "$RESTARTS" "$START_SECONDS"; do
	case $number in *[!0-9]*) fail "FAILURES, RESTARTS and START_SECONDS must be whole numbers" ;; esac
done

mkdir -p "$state"
cd "$state"
exec 9>lock
flock -n 9 || fail "the previous run has not finished"

# Each run writes the counts anew, so that a passing check or an error starts them again from zero.
touch failures restarts
mv failures failures.previous

token=$(jq -er .SecretID "$token_file") && [ -n "$token" ] || fail "$token_file has no token"
ids=$(docker ps -q --filter label=restart-unhealthy=true --filter status=running)

for id in $ids; do
	docker inspect "$id" >container.json
	container=$(TZ=UTC jq -r --argjson seconds "$START_SECONDS" '.[0]
		| select(.State.Status == "running" and .State.Health.Status != "starting")
		| select(now - (.State.StartedAt | sub("\\.[0-9]+"; "") | fromdate) >= $seconds)
		| "\(.Name[1:]) \(.Config.Labels["com.docker.compose.project"] // "_") \(.State.StartedAt)"' container.json)
	[ -n "$container" ] || continue
	read -r name project started <<-END
		$container
	END

	find_reason
	[ -n "$reason" ] || continue

	# The key contains the time of the container's start, so that any restart resets the count.
	failures=$(awk -v key="$id@$started" '$1 == key { count = $2 } END { print count + 1 }' failures.previous)
	echo "$id@$started $failures" >>failures
	if [ "$failures" -ge "$FAILURES" ]; then restart; fi
done
