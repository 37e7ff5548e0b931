import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { UserEvent } from "../endpoints/index.ts";
import type { HttpListenAddress } from "../http/index.ts";
import type { AgentTokens } from "../local/index.ts";
import { type ConfiguredWatch, createRemoteExec, createWatches } from "../watch/index.ts";

/**
 * Runs the features for which the agent is a client of its own API: the configured watches, and commands sent by
 * `disco exec`.
 */
export interface AgentHandlers {
	/** Replaces the watches after the configuration was reloaded. */
	replace(watches: readonly ConfiguredWatch[]): void;
	close(): Promise<void>;
}

/**
 * Starts the handlers. If the HTTP API is disabled, nothing starts, and a warning is logged if any watches are
 * configured.
 */
export function startHandlers(deps: {
	readonly config: RuntimeConfig;
	readonly tokens: AgentTokens;
	/** Calls `listener` with each user event for this agent, until the returned function is called. */
	readonly onUserEvent: (listener: (event: UserEvent) => void) => () => void;
	readonly http: readonly HttpListenAddress[];
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
}): AgentHandlers {
	const { config, tokens, http, clock, random, logger } = deps;

	// Prefer an address without TLS, because these requests do not leave the machine.
	const apiAddress = http.find(({ secure }) => secure !== true) ?? http.find((each) => "port" in each);
	if (apiAddress === undefined) {
		return {
			replace(watches) {
				if (watches.length > 0) logger.warn("watches will not run because the HTTP API is disabled");
			},
			close: () => Promise.resolve(),
		};
	}

	const apiOptions = {
		address: localApiUrl(apiAddress),
		...(apiAddress.secure === true ? { tls: localApiTlsOptions(config) } : {}),
	};
	const env = process.env;
	const watches = createWatches({ ...apiOptions, env, clock, random, logger });
	const remoteExec = config.remoteExec
		? createRemoteExec({
				...apiOptions,
				node: config.nodeName,
				token: tokens.forAgent,
				onEvent: deps.onUserEvent,
				env,
				logger,
			})
		: undefined;

	return {
		replace: (list) => watches.replace(list),
		async close() {
			await Promise.all([watches.close(), remoteExec?.close()]);
		},
	};
}

/**
 * Returns a URL at which the HTTP API can be reached from this machine. A wildcard address is replaced with the
 * loopback address.
 */
function localApiUrl(apiAddress: HttpListenAddress): string {
	if ("path" in apiAddress) return `unix://${apiAddress.path}`;

	const { host, port, secure } = apiAddress;
	let target = host;
	if (host === "0.0.0.0") target = "127.0.0.1";
	else if (host === "::") target = "::1";

	const scheme = secure === true ? "https" : "http";
	const urlHost = target.includes(":") ? `[${target}]` : target;
	return `${scheme}://${urlHost}:${port}`;
}

/**
 * Returns the TLS options for requests to the agent's own HTTPS address. Without a configured CA, the agent's
 * certificate is trusted directly. The certificate is verified against its first DNS name, because it might not contain
 * the IP address.
 */
function localApiTlsOptions({ tls: { https } }: RuntimeConfig) {
	const { caFile, caFolder, certFile, keyFile } = https;
	const serverName = certFile === "" ? undefined : firstDnsName(certFile);
	const trustsOwnCertificate = caFile === "" && caFolder === "" && certFile !== "";

	return {
		...(trustsOwnCertificate ? { caFile: certFile } : {}),
		...(caFile === "" ? {} : { caFile }),
		...(caFolder === "" ? {} : { caFolder }),
		...(certFile === "" || keyFile === "" ? {} : { certFile, keyFile }),
		...(serverName === undefined ? {} : { serverName }),
	};
}

/**
 * Returns the first DNS name of a certificate, from a text such as
 * `DNS:server.dc1.consul, DNS:localhost, IP Address:127.0.0.1`. A wildcard is replaced with the label `any`, to get a
 * name that it matches.
 */
function firstDnsName(certFile: string): string | undefined {
	const { subjectAltName = "" } = new X509Certificate(readFileSync(certFile));
	return /DNS:([^,\s]+)/.exec(subjectAltName)?.[1]?.replace(/^\*/, "any");
}
