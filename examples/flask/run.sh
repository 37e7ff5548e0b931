#!/bin/sh
# A Flask application: disco-env passes keys to it as settings, and disco-registrator registers it. The application
# needs no change.
# It uses port 5050, because AirPlay uses port 5000 on macOS.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl jq dig python3
# Finds a Python with Flask. Debian's python3-flask belongs to /usr/bin/python3, which may not be the first one on the
# PATH.
for python in python3 /usr/bin/python3; do
	! "$python" -c "import flask" 2>/dev/null || break
done
agent

step "1. disco-env starts the application with keys as its environment:"
show disco kv put service/api/prod/greeting "Hello"
show disco kv put service/api/prod/db-host 10.0.0.5
echo '$ disco-env -prefix service/api/prod -config config.hcl flask run --host=0.0.0.0 --port=5050'
OBJECT_CODE=api ENV=prod
export FLASK_APP="$here/app.py" PYTHONDONTWRITEBYTECODE=1
start app disco-env -prefix "service/$OBJECT_CODE/$ENV" -config="$here/config.hcl" "$python" -m flask run --host="$HOST" --port=5050
eventually "the application" 'curl -sf "http://$HOST:5050/api/health"'
show curl -sS "http://$HOST:5050/api/hello"
equal "$(curl -sS "http://$HOST:5050/api/hello" | jq -c .)" '{"database":"10.0.0.5","greeting":"Hello"}'

step "2. disco-registrator registers it with a check:"
start registrator disco-registrator -source "compose=$here/compose.yaml" -ip "$HOST" "consul://$HOST:8500"
eventually "it is healthy" '[ "$(ask "/health/service/api?passing" length)" = 1 ]'
show_dns api.service.consul SRV
show_api /health/checks/api '.[] | {Name, Status, Output: .Output[:60]}'

step "3. A key changes, and disco-env restarts the application:"
show disco kv put service/api/prod/greeting "Good evening"
eventually "the new greeting" 'curl -sf "http://$HOST:5050/api/hello" | grep -q "Good evening"'
curl -sS "http://$HOST:5050/api/hello"
