import type { ClusterStage } from "../lib/api/index.ts";
import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** Admits new agents or a datacenter. */
export interface JoinTokenInfo {
	readonly ID: string;
	readonly Kind: "server" | "client" | "datacenter";
	/** The only node that it admits; empty for any. For a datacenter, this is `*.NAME`. */
	readonly Node: string;
	readonly UsesLeft: number;
	readonly NoBalancer?: boolean;
	readonly Created: string;
	readonly Expires: string;
}

/** An agent that was admitted to the cluster, or another datacenter, whose agents have one entry with the node name `*.NAME`. */
export interface AdmittedAgent {
	readonly Node: string;
	readonly ID: string;
	readonly Kind: "server" | "client" | "datacenter";
	/** ID of the join token that admitted it; empty for the first server. */
	readonly JoinToken: string;
	readonly Admitted: string;
	readonly CertificateExpires: string;
	/** Whether the servers refuse its certificate. */
	readonly Removed: boolean;
	/** Whether it is a client agent of Consul. */
	readonly Consul: boolean;
}

/** The content of a Consul client agent's configuration with which it belongs to the cluster. Certificates are PEM. */
export interface ConsulAgentAdmission {
	readonly Node: string;
	readonly Datacenter: string;
	readonly Domain: string;
	/** The authorities to trust. */
	readonly Authorities: readonly string[];
	/** Empty if the request had no public key. */
	readonly Certificate: string;
	readonly CertificateExpires: string;
	readonly GossipKey: string;
	/** Absent unless the cluster was open before and is on its way (`disco cluster secure`). */
	readonly Stage?: ClusterStage;
	/** Addresses of other agents for gossip, and `host:port` of some servers' server ports. */
	readonly Join: readonly string[];
	readonly Servers: readonly string[];
	readonly Tokens: { readonly Agent: string; readonly DNS: string };
}

/** How far an open cluster is on its way to becoming secure. */
export interface ClusterStageReport {
	readonly Stage: ClusterStage;
	readonly Agents: readonly {
		readonly Node: string;
		/** Why the agent is not ready for the next stage; empty if it is. */
		readonly Lacks: string;
		/** Whether it will be ready soon by itself. */
		readonly Moving: boolean;
	}[];
}

/** The authority that signs the certificates of agents, and how far its replacement is. */
export interface ClusterAuthority {
	/** SHA-256 of its public key. */
	readonly ID: string;
	/** `trust`: agents learn to trust the new authority. `renew`: they get certificates from it. `none`: no replacement is in progress. */
	readonly Step: "none" | "trust" | "renew";
	/** Whether the replacement does not wait for agents that are not reachable. */
	readonly Now: boolean;
	/** Absent if no replacement is in progress. */
	readonly Started?: string;
	/** The agents that still have to take this step. */
	readonly Waiting: readonly {
		readonly Node: string;
		readonly Needs: "trust" | "certificate";
		readonly Reachable: boolean;
		/** Whether it is a client agent of Consul, which cannot say whether it is reachable. */
		readonly Consul: boolean;
		readonly CertificateExpires: string;
	}[];
}

/** `/v1/disco/cluster`: who belongs to a cluster that `disco cluster init` created. Only disco has this. */
export interface MembershipClient {
	/** Creates a token for `disco cluster join`. Its text is shown only once. `TTL` is a Go duration (default: `1h`). */
	createJoinToken(
		token: {
			readonly Kind: "server" | "client" | "datacenter";
			readonly TTL?: string;
			readonly Uses?: number;
			readonly Node?: string;
			/** Name of the datacenter to create; only for this kind. */
			readonly NewDatacenter?: string;
			/** Withholds the token of a balancer and the key to the certificates of routes; only for clients. */
			readonly NoBalancer?: boolean;
		},
		options?: CallOptions,
	): Promise<{ readonly ID: string; readonly Token: string }>;
	joinTokens(options?: CallOptions): Promise<readonly JoinTokenInfo[]>;
	revokeJoinToken(id: string, options?: CallOptions): Promise<void>;
	agents(options?: CallOptions): Promise<readonly AdmittedAgent[]>;
	authority(options?: CallOptions): Promise<ClusterAuthority>;
	/** Begins to replace the authority. With `Now`, agents that are not reachable have to join again. */
	rotateAuthority(request?: { readonly Now?: boolean }, options?: CallOptions): Promise<ClusterAuthority>;
	/** Makes the servers refuse the certificate and the tokens of a node's agent. Can be repeated. */
	removeAgent(node: string, options?: CallOptions): Promise<void>;
	/**
	 * Admits a client agent of Consul, or renews its certificate, which is valid for a year. Without a public key (PEM), the agent has to ask for
	 * one itself (`auto_encrypt`).
	 */
	admitConsulAgent(
		agent: { readonly Node: string; readonly PublicKey?: string },
		options?: CallOptions,
	): Promise<ConsulAgentAdmission>;
	/**
	 * Creates a gossip key, and returns a reference that `operator.installKey` and `useKey` accept instead of it. Agents fetch the key from a
	 * server, so that agents that were removed do not get it.
	 */
	createGossipKey(options?: CallOptions): Promise<{ readonly Reference: string }>;
	/** Gives the balancers a new secret (32 bytes in base64). It does not reseal their data, as `disco cluster rotate routes` does. */
	replaceRoutesKey(key: string, options?: CallOptions): Promise<void>;
	/** Fails with status 404 if the cluster has no authority, or was secure from the start. */
	stage(options?: CallOptions): Promise<ClusterStageReport>;
	/** Begins the next stage, or goes back to the one before. Fails with status 409, which names the agents that are not ready. */
	changeStage(
		change: { readonly Direction: "next" | "back"; readonly Force?: boolean },
		options?: CallOptions,
	): Promise<ClusterStageReport>;
	/** Creates the authority of an open cluster. The agent must be the server that leads. Keys and certificates are in PEM. */
	secure(
		request: { readonly ManagementToken: string; readonly Authority?: string; readonly AuthorityKey?: string },
		options?: CallOptions,
	): Promise<void>;
	/** Gives the agent an identity in its own cluster, which is becoming secure. */
	join(token: string, options?: CallOptions): Promise<void>;
	/** Returns the server's management token. The caller must first create `cluster/login-SHA256(proof)` in its data directory. */
	login(proof: string, options?: CallOptions): Promise<{ readonly SecretID: string }>;
}

export function createMembershipClient(requester: Requester): MembershipClient {
	const path = (...names: readonly string[]) => v1("disco", "cluster", ...names);
	return {
		createJoinToken: (token, options) => writeJson(requester, path("join-token"), options, { json: token }),
		joinTokens: async (options) =>
			(await read<readonly JoinTokenInfo[]>(requester, path("join-tokens"), options)).value,
		revokeJoinToken: (id, options) => write(requester, path("join-token", id), options, { method: "DELETE" }),
		agents: async (options) => (await read<readonly AdmittedAgent[]>(requester, path("agents"), options)).value,
		admitConsulAgent: (agent, options) => writeJson(requester, path("consul-agent"), options, { json: agent }),
		createGossipKey: (options) => writeJson(requester, path("gossip-key"), options, { json: {} }),
		replaceRoutesKey: (Key, options) => write(requester, path("routes-key"), options, { json: { Key } }),
		stage: async (options) => (await read<ClusterStageReport>(requester, path("stage"), options)).value,
		changeStage: (change, options) => writeJson(requester, path("stage"), options, { json: change }),
		secure: (request, options) => write(requester, path("secure"), options, { json: request }),
		join: (token, options) => write(requester, path("join"), options, { json: { Token: token } }),
		login: (proof, options) => writeJson(requester, path("login"), options, { json: { Proof: proof } }),
		authority: async (options) => (await read<ClusterAuthority>(requester, path("authority"), options)).value,
		rotateAuthority: (request = {}, options) => writeJson(requester, path("authority"), options, { json: request }),
		removeAgent: (node, options) => write(requester, path("agent", node), options, { method: "DELETE" }),
	};
}
