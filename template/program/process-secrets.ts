import type { Logger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import type { RuntimeConfig } from "../config/index.ts";

/**
 * Creates the manager of this process's Vault token and secrets. All sessions share it, so secrets survive a
 * configuration reload.
 */
export function createSecrets({ secrets }: RuntimeConfig, log: Logger): ProcessSecrets {
	return new ProcessSecrets(secrets, { clock: nodeClock, random: nodeRandom, log, variables: process.env });
}

/**
 * Returns the environment variables that describe how to reach Vault, for child processes and for the template function
 * `env`. They do not include the token.
 */
export function vaultVariables({ secrets: { vault } }: RuntimeConfig): Readonly<Record<string, string>> {
	const { address, ssl = {} } = vault;
	const variables = {
		VAULT_ADDR: address,
		VAULT_SKIP_VERIFY: ssl.verify === false ? "true" : undefined,
		VAULT_CLIENT_CERT: ssl.cert,
		VAULT_CLIENT_KEY: ssl.key,
		VAULT_CAPATH: ssl.ca_path,
		VAULT_CACERT: ssl.ca_cert,
		VAULT_CACERT_BYTES: ssl.ca_cert_bytes,
		VAULT_TLS_SERVER_NAME: ssl.server_name,
	};

	return Object.fromEntries(Object.entries(variables).flatMap(([name, value]) => (value ? [[name, value]] : [])));
}
