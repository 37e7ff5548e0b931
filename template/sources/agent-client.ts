import {
	type AnnouncedTool,
	type Client,
	type ClientOptions,
	createClient,
	parseBasicAuth,
	readTokenFile,
	refuseHiddenReads,
	withToolAccess,
} from "../../client/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { ConsulConfig, RuntimeConfig } from "../config/index.ts";
import { watchLostServices } from "./lost-services.ts";

/** The connection to the configured data source, which is either an agent or etcd. */
export interface Source {
	readonly client: Client;
	/** Returns a problem for the status while the token has lost services that it could list. */
	readonly findLostServices?: (() => string | undefined) | undefined;
	/**
	 * Wraps a client so that it fails instead of returning a list that is empty only because the token may not read its
	 * entries. With `-compat`, returns the client unchanged.
	 */
	readonly withHiddenReadCheck: (client: Client) => Client;
	/** The environment variables that pass the agent's address and credentials to child processes. */
	readonly variables: Readonly<Record<string, string>>;
}

/**
 * Opens the configured source, which is either an agent or etcd. `onAllHidden` is called for responses that are empty
 * because of the token's permissions. `tool` is announced to the agent. Errors: `ADDRESS_INVALID`,
 * `TOKEN_FILE_UNREADABLE`, `PROFILE_INVALID`.
 */
export async function openSource(
	{ consul, etcdAddress, compat }: RuntimeConfig,
	onAllHidden: (path: string) => void,
	tool?: AnnouncedTool,
): Promise<Source> {
	if (etcdAddress !== undefined) {
		const { createEtcdClient } = await import("./etcd-source.ts");
		// The agent's token must not be sent to etcd, so only the TLS settings are shared.
		const client = createEtcdClient({ address: etcdAddress, ...tlsOptions(consul) });
		return { client, withHiddenReadCheck: (unwrapped) => unwrapped, variables: agentVariables(consul) };
	}

	const options = compat ? agentOptions(consul) : withToolAccess(agentOptions(consul), process.env);
	const hasToken = Boolean(options.token ?? options.tokenFile);
	const client = createClient({ ...options, onAllHidden, ...(tool === undefined ? {} : { tool }) });
	const lostServices = tool === undefined ? undefined : watchLostServices(client);
	return {
		client: lostServices?.client ?? client,
		findLostServices: lostServices?.problem,
		withHiddenReadCheck: (plain) => (compat ? plain : refuseHiddenReads(plain, { hasToken, clock: nodeClock })),
		// The address may come from the user's login profile. Child processes receive that address, but not the profile's
		// token.
		variables: agentVariables({ ...consul, address: options.address ?? consul.address }),
	};
}

function agentOptions(config: ConsulConfig): ClientOptions {
	const { token, tokenFile } = config;
	// Read the file only to fail early, with an error that says where it was configured.
	if (tokenFile !== undefined) readTokenFile(tokenFile, "consul token file");

	const basicAuth = parseBasicAuth(config.auth);
	return {
		...(config.isAddressExplicit === true ? { address: config.address } : {}),
		...(tokenFile === undefined ? {} : { tokenFile }),
		// A token file takes precedence over a token.
		...(token === undefined || tokenFile !== undefined ? {} : { token }),
		...(basicAuth === undefined ? {} : { basicAuth }),
		...tlsOptions(config),
	};
}

function tlsOptions({ tls }: ConsulConfig): Pick<ClientOptions, "tlsEnabled" | "tls"> {
	return {
		tlsEnabled: tls.enabled,
		tls: {
			verify: tls.verify,
			...(tls.caCert === undefined ? {} : { caFile: tls.caCert }),
			...(tls.caCertBytes === undefined ? {} : { caText: tls.caCertBytes }),
			...(tls.caPath === undefined ? {} : { caFolder: tls.caPath }),
			...(tls.cert === undefined ? {} : { certFile: tls.cert }),
			...(tls.key === undefined ? {} : { keyFile: tls.key }),
			...(tls.serverName === undefined ? {} : { serverName: tls.serverName }),
		},
	};
}

/**
 * Returns the environment variables that pass the agent's address and credentials to commands, the supervised program
 * and `env` (test/conformance/template/RUNNER.md "Commands").
 */
function agentVariables(config: ConsulConfig): Readonly<Record<string, string>> {
	return {
		CONSUL_HTTP_ADDR: config.address,
		...(config.token === undefined || config.token === "" ? {} : { CONSUL_HTTP_TOKEN: config.token }),
		...(config.tokenFile === undefined ? {} : { CONSUL_HTTP_TOKEN_FILE: config.tokenFile }),
		...(config.auth === undefined ? {} : { CONSUL_HTTP_AUTH: config.auth }),
		CONSUL_HTTP_SSL: String(config.tls.enabled),
		CONSUL_HTTP_SSL_VERIFY: String(config.tls.verify),
	};
}
