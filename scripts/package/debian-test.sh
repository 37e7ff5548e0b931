#!/bin/bash
# Runs inside a clean Debian (in-debian.sh), next to old.deb and new.deb. The last line is `N passed, N failed`.
set -uo pipefail
cd "$(dirname "$0")" || exit 1
# shellcheck source=scripts/check.sh
source ./check.sh
install() { DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$1"; }
is() { [ "$1" = "$2" ] || { echo "expected $2, got $1"; return 1; }; }
has_ui() { (exec 3<>/dev/tcp/127.0.0.1/8500 && printf 'GET /ui/ HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3 | grep ' 200 '); }
within() { for _ in $(seq 150); do "$@" && return; sleep 0.2; done; return 1; }
main_process() { systemctl show -p MainPID --value disco; }

check "no Node on this machine" bash -c '! command -v node'
check "the released version is installed" install ./old.deb
check "the agent runs under systemd" systemctl is-active disco
check "it is ready when systemd says so" disco kv put kept yes
check "it runs as the disco user" is "$(ps -o user= -p "$(main_process)")" disco
check "only the agent reads its state" is "$(stat -c %U:%a /var/lib/disco)" disco:700
check "configuration is not readable by everybody" is "$(stat -c %U:%G:%a /etc/disco/agent.d)" root:disco:750
check "the other programs start" bash -c 'disco-template --version && disco-env --version && disco-registrator --version'
before=$(main_process)
echo '# mine' >>/etc/disco/agent.d/agent.hcl
check "a newer version is installed over the running one" install ./new.deb
check "the agent was restarted" bash -c "[ $(main_process) != $before ] && systemctl is-active disco"
check "it serves the web UI" has_ui
check "it saves a backup" within compgen -G '/var/lib/disco/backups/*.snap'
check "only root reads the options" is "$(stat -c %U:%a /etc/default/disco)" root:600
check "the package depends on the program for reloads" bash -c 'dpkg-deb -f new.deb Depends | grep -w "$(dpkg -S /bin/kill | cut -d: -f1)" && systemctl reload disco'
check "keys are kept" is "$(disco kv get kept 2>&1)" yes
check "bash completes keys" is "$(bash -c 'source /usr/share/bash-completion/completions/disco; COMP_WORDS=(disco kv get ke) COMP_CWORD=3; _disco; echo "${COMPREPLY[@]}"')" kept
check "zsh and fish have their completion" ls /usr/share/zsh/vendor-completions/_disco /usr/share/fish/vendor_completions.d/disco.fish
check "changed configuration is kept" grep -q mine /etc/disco/agent.d/agent.hcl
# This Debian has no network.
echo 'DISCO_AGENT=cluster init -bind=127.0.0.1' >>/etc/default/disco
check "the unit starts a secure cluster" systemctl restart disco
check "the commands of its user need no settings" su disco -s /bin/sh -c 'disco kv put kept safely'
check "other users need a token" bash -c '! disco kv get kept'
check "the secure cluster serves the web UI" has_ui
# This Debian has no Docker, so a directory describes the service.
groupadd --system docker
mkdir /srv/services
echo '{"network_mode": "host", "expose": [5000]}' >/srv/services/api.json
echo 'DISCO_REGISTRATOR_OPTIONS=-ip 10.0.0.5 -source dir=/srv/services' >>/etc/default/disco
cat >/etc/disco/template.d/api.hcl <<'END'
template {
  contents    = "{{ range service \"api\" }}{{ .Address }}{{ end }}"
  destination = "/srv/api.txt"
}
END
systemctl start disco-registrator
systemctl --quiet enable --now disco-template
check "the units of the tools use their tokens" within grep -q 10.0.0.5 /srv/api.txt
check "the package is removed" apt-get remove -y disco
check "the agent is stopped, its state is kept" bash -c '! pidof node && [ -d /var/lib/disco/raft ]'
check "the package is installed again" install ./new.deb
check "the enabled units run again, and no others" is "$(systemctl is-active disco disco-template disco-registrator | xargs)" "active active inactive"
systemctl stop disco-template disco
check "an upgrade starts no stopped unit" bash -c 'dpkg -i new.deb && ! systemctl is-active disco'
check "everything is purged" apt-get purge -y disco
check "state, configuration and user are gone" is "$(ls -d /var/lib/disco /etc/disco /usr/lib/disco /etc/systemd/system/*/disco* 2>/dev/null; getent passwd disco)" ""
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
check "policy-rc.d can forbid the start" bash -c 'dpkg -i new.deb && systemctl is-enabled disco && ! systemctl is-active disco'
rm /usr/sbin/policy-rc.d
dpkg --purge disco >/dev/null
systemd-run --quiet --unit=other --socket-property=ListenStream=127.0.0.1:8500 sleep 60
check "the installation succeeds with advice if a port is in use" bash -o pipefail -c 'dpkg -i new.deb 2>&1 | grep "Consul still uses" && ! systemctl is-enabled disco'
systemctl stop other.socket other.service 2>/dev/null
dpkg --purge disco >/dev/null
check "the new package is installed on a clean machine" install ./new.deb
check "its agent serves the web UI" has_ui
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
