#!/bin/bash
# Two Vault servers keep their data and their leader's lock in disco. The last line is `N passed, N failed`.
source test/peers/lib.sh
start_agent

start_vault() {
	cat >"$1.hcl" <<-END
		disable_mlock = true
		api_addr      = "http://127.0.0.1:$1"
		storage "consul" {
		  address        = "127.0.0.1:8500"
		  session_ttl    = "10s"
		  lock_wait_time = "2s"
		}
		listener "tcp" {
		  address     = "127.0.0.1:$1"
		  tls_disable = true
		}
	END
	vault server -config="$1.hcl" >"$1.log" 2>&1 &
}
ask() { curl -fsS -H "X-Vault-Token: ${token:-}" "${@:3}" "127.0.0.1:$1/v1/$2"; }
secret() { ask "$1" secret/a -L | jq -r .data.value; }
unseal() { within ask "$1" sys/unseal -d "$(jq '{key: .keys[0]}' init.json)"; }

start_vault 8200
first=$!
start_vault 8210
within ask 8200 sys/seal-status >/dev/null
check "Vault is initialized" ask 8200 sys/init -d '{"secret_shares": 1, "secret_threshold": 1}' -o init.json
token=$(jq -r .root_token init.json)
check "the first server is unsealed" unseal 8200
check "it registers itself as active" within prints 8200 healthy vault active
check "the second server is unsealed" unseal 8210
check "it registers itself as standby" within prints 8210 healthy vault standby
ask 8200 sys/mounts/secret -d '{"type": "kv"}'
check "a secret is written" ask 8200 secret/a -d '{"value": "kept"}'
kill -KILL $first
check "the standby takes over from a killed server" within prints 8210 healthy vault active
check "it has the secret" within prints kept secret 8210
kill $agent
wait $agent
start_agent
check "Vault writes again after a restart of the agent" within ask 8210 secret/b -d '{"value": "new"}'
check "it still has the secret" within prints kept secret 8210
finish
