#!/bin/sh
# Creates the first management token, a token for each program of the demo, and the agent's own tokens. Does nothing if
# they exist.
set -eu
umask 077

# save FILE [OWNER]: writes the secret of the token on standard input to a file that only its owner can read.
save() {
	sed -n 's/.*"SecretID": "\(.*\)".*/\1/p' >"$1.new"
	[ -s "$1.new" ]
	chown "${2:-0:0}" "$1.new"
	mv "$1.new" "$1"
}

create() {
	disco acl token create -format=json "$@"
}

management=/tokens/management/secret
if [ -s $management ] && disco acl token read -self -token-file $management >/dev/null 2>&1; then exit 0; fi
disco acl bootstrap -format=json | save $management
export CONSUL_HTTP_TOKEN_FILE=$management

# The agent registers its node, and answers DNS queries of programs that have no token.
create -description agent -node-identity disco:dc1 | save /tmp/agent
create -description dns -templated-policy builtin/dns | save /tmp/dns
disco acl set-agent-token agent @/tmp/agent
disco acl set-agent-token dns @/tmp/dns
rm /tmp/agent /tmp/dns

create -description registrator -templated-policy disco/registrator | save /tokens/registrator/secret
# disco-template reads all services and registers HAProxy.
create -description haproxy -service-identity haproxy | save /tokens/haproxy/secret 99:99
# The tour reads all services, and writes one key.
disco acl policy create -name demo -rules 'key_prefix "service/api/" { policy = "write" }' >/dev/null
create -description demo -templated-policy builtin/dns -policy-name demo | save /tokens/demo/secret 1000:1000
echo "tokens: created"
