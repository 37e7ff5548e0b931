#!/bin/sh
# Services that systemd runs: a sidekick unit registers each one (as with CoreOS and fleet), or disco-registrator
# registers all.
# The example uses units of your user (systemctl --user) and removes them at the end.
set -eu
. "$(dirname "$0")/../common/example.sh"
needs curl dig systemctl
user="systemctl --user"
$user show --property=Version >/dev/null || { echo "systemd does not answer for your user (systemctl --user); log in with a session, or run loginctl enable-linger" >&2; exit 1; }
agent
units=${XDG_RUNTIME_DIR:?}/systemd/user
mkdir -p "$units"
printf 'PATH=%s\nHOST=%s\nCONSUL_HTTP_ADDR=%s\nEXAMPLES=%s\n' "$PATH" "$HOST" "$CONSUL_HTTP_ADDR" "$root/examples" >"$XDG_RUNTIME_DIR/disco-example.env"
cp "$here"/apachet*.service "$units"
undo() {
	$user stop 'apachet@*' 'apachet-discovery@*' || true
	rm -f "$units"/apachet*.service "$XDG_RUNTIME_DIR/disco-example.env"
	$user daemon-reload || true
}
$user daemon-reload

step "1. Each service has a sidekick (apachet-discovery@.service) that starts and stops with it:"
show $user start apachet@8081 apachet-discovery@8081 apachet@8082 apachet-discovery@8082
sidekicks() { look sidekick-apachet.service.consul SRV | awk '{ print $3 }' | xargs; }
eventually "both" '[ "$(sidekicks)" = "8081 8082" ]'
show_dns sidekick-apachet.service.consul SRV
echo "instead of fleetctl list-units:"
show $user list-units --no-legend --plain 'apachet*'
echo "instead of etcdctl ls:"
show disco catalog services -tags
show $user stop apachet@8081
eventually "one is left" '[ "$(sidekicks)" = 8082 ]'
echo "BindsTo stopped its sidekick, which deregistered it"
show $user start apachet@8081

step "2. disco-registrator asks systemd for running units, and reads port and name from their Environment:"
printf '#!/bin/sh\nexec %s --user "$@"\n' "$(command -v systemctl)" >"$work/bin/systemctl"
chmod +x "$work/bin/systemctl"
start registrator disco-registrator -source 'systemd=apachet@*' -ip "$HOST" "consul://$HOST:8500"
ports() { look apachet.service.consul SRV | awk '{ print $3 }' | xargs; }
eventually "both" '[ "$(ports)" = "8081 8082" ]'
show_dns apachet.service.consul SRV
show $user stop apachet@8082
eventually "one is left" '[ "$(ports)" = 8081 ]'
show_dns apachet.service.consul SRV
step "3. Its process is killed, and systemd starts it again. The check passes when it answers:"
show $user kill --signal=KILL apachet@8081
eventually "it runs again" '[ "$($user show --property=NRestarts --value apachet@8081)" = 1 ]'
eventually "it is healthy" '[ "$(ports)" = 8081 ] && curl -sf "http://$HOST:8081/"'
