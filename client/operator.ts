import type {
	AutopilotConfiguration,
	AutopilotHealth,
	AutopilotState,
	CatalogUsage,
	Keyring,
	RaftConfiguration,
} from "../protocol/api/index.ts";
import { parseJson, read, readResponse } from "./http/read.ts";
import { type CallOptions, type QueryValue, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** With `stale`, any server can respond, even if the cluster has no leader. */
type StaleOptions = CallOptions & { readonly stale?: boolean };
type RelayOptions = CallOptions & {
	/**
	 * Number of additional members through which each member sends its reply, in case the direct reply is lost (0 to 5).
	 */
	readonly relayFactor?: number;
};

/** `/v1/operator`: the servers and the gossip keys. */
export interface OperatorClient {
	raftConfiguration(options?: StaleOptions): Promise<RaftConfiguration>;
	/** Removes a permanently lost server from the cluster. */
	removeRaftPeer(peer: { readonly id: string } | { readonly address: string }, options?: CallOptions): Promise<void>;
	/**
	 * Transfers leadership to the server with this ID, or to the best candidate if no ID is given. Consul has supported
	 * this since 1.15.
	 */
	transferRaftLeader(id?: string, options?: CallOptions): Promise<void>;
	/** Like `transferRaftLeader`, but takes the ID as an option. Consul has supported this since 1.15. */
	transferLeadership(options?: CallOptions & { readonly id?: string }): Promise<void>;
	autopilotConfiguration(options?: StaleOptions): Promise<AutopilotConfiguration>;
	/**
	 * Replaces the settings; missing fields get their defaults. Returns false if `cas` is not the current `ModifyIndex`.
	 */
	setAutopilotConfiguration(
		configuration: Partial<AutopilotConfiguration>,
		options?: CallOptions & { readonly cas?: number },
	): Promise<boolean>;
	/** Returns the health of the servers, even if the cluster is unhealthy. */
	autopilotHealth(options?: CallOptions): Promise<AutopilotHealth>;
	autopilotState(options?: StaleOptions): Promise<AutopilotState>;
	/** Returns usage counts for the catalog; `global` queries all datacenters. Consul has supported this since 1.15. */
	usage(options?: StaleOptions & { readonly global?: boolean }): Promise<Readonly<Record<string, CatalogUsage>>>;
	/** Lists the gossip keys of all pools; `localOnly` queries only this datacenter. */
	keyrings(options?: RelayOptions & { readonly localOnly?: boolean }): Promise<readonly Keyring[]>;
	/** Installs a key (16, 24 or 32 bytes in base64) on all members, without using it for encryption yet. */
	installKey(key: string, options?: RelayOptions): Promise<void>;
	/** Makes all members encrypt with a key that is already installed. */
	useKey(key: string, options?: RelayOptions): Promise<void>;
	/** Removes an unused key from all members. */
	removeKey(key: string, options?: RelayOptions): Promise<void>;
}

export function createOperatorClient(requester: Requester): OperatorClient {
	const operatorPath = (...segments: readonly string[]) => v1("operator", ...segments);
	const get = async <T>(path: string, options: StaleOptions = {}, query?: Readonly<Record<string, QueryValue>>) => {
		const result = await read<T>(
			requester,
			path,
			options.stale === true ? { ...options, consistency: "stale" } : options,
			query,
		);
		return result.value;
	};

	const keyringMethod = (method: "POST" | "PUT" | "DELETE") => (key: string, options?: RelayOptions) =>
		write(requester, operatorPath("keyring"), options, {
			method,
			json: { Key: key },
			query: { "relay-factor": options?.relayFactor },
		});

	return {
		raftConfiguration: (options) => get(operatorPath("raft", "configuration"), options),
		removeRaftPeer: (peer, options) =>
			write(requester, operatorPath("raft", "peer"), options, { method: "DELETE", query: { ...peer } }),
		transferRaftLeader: (id, options) =>
			write(requester, operatorPath("raft", "transfer-leader"), options, { method: "POST", query: { id } }),
		transferLeadership: (options) =>
			write(requester, operatorPath("raft", "transfer-leader"), options, {
				method: "POST",
				query: { id: options?.id },
			}),
		autopilotConfiguration: (options) => get(operatorPath("autopilot", "configuration"), options),
		setAutopilotConfiguration: (configuration, options) =>
			writeJson(requester, operatorPath("autopilot", "configuration"), options, {
				json: configuration,
				query: { cas: options?.cas },
			}),
		async autopilotHealth(options = {}) {
			const path = operatorPath("autopilot", "health");
			// An unhealthy cluster is reported with status 429; the body is the same.
			const { body } = await readResponse(requester, path, options, {}, 429);
			return parseJson<AutopilotHealth>(body.toString("utf8"), path);
		},
		autopilotState: (options) => get(operatorPath("autopilot", "state"), options),
		usage: async (options) => {
			const query = { global: options?.global };
			const { Usage } = await get<{ readonly Usage: Readonly<Record<string, CatalogUsage>> }>(
				operatorPath("usage"),
				options,
				query,
			);
			return Usage;
		},
		keyrings: (options) =>
			get(operatorPath("keyring"), options, {
				"relay-factor": options?.relayFactor,
				"local-only": options?.localOnly === true ? "true" : undefined,
			}),
		installKey: keyringMethod("POST"),
		useKey: keyringMethod("PUT"),
		removeKey: keyringMethod("DELETE"),
	};
}
