import type { ClusterStage } from "../protocol/api/index.ts";
import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write, writeJson } from "./http/write.ts";

/** A join token, which admits new agents or a datacenter to the cluster. */
export interface JoinTokenInfo {
	readonly ID: string;
	readonly Kind: "server" | "client" | "datacenter";
	/**
	 * The only node name that the token admits, or empty for any node. For a token of the kind `datacenter`, this is
	 * `*.DATACENTER`.
	 */
	readonly Node: string;
	readonly UsesLeft: number;
	/** Whether agents that join with this token are denied the credentials for running a balancer. */
	readonly NoBalancer?: boolean;
	readonly Created: string;
	readonly Expires: string;
}

/**
 * An agent that was admitted to the cluster. The agents of another datacenter share a single entry with the node name
 * `*.DATACENTER`.
 */
export interface AdmittedAgent {
	readonly Node: string;
	readonly ID: string;
	readonly Kind: "server" | "client" | "datacenter";
	/** ID of the join token that admitted it; empty for the first server. */
	readonly JoinToken: string;
	readonly Admitted: string;
	readonly CertificateExpires: string;
	/** Whether the servers reject the agent's certificate. */
	readonly Removed: boolean;
	/** Whether it is a Consul client agent. */
	readonly Consul: boolean;
}

/**
 * The settings that a Consul client agent needs in its configuration to join the cluster. Certificates are in PEM
 * format.
 */
export interface ConsulAgentAdmission {
	readonly Node: string;
	readonly Datacenter: string;
	readonly Domain: string;
	/** The CA certificates to trust. */
	readonly Authorities: readonly string[];
	/** Empty if the request had no public key. */
	readonly Certificate: string;
	readonly CertificateExpires: string;
	readonly GossipKey: string;
	/** Present only while an open cluster is being converted to a secure one (`disco cluster secure`). */
	readonly Stage?: ClusterStage;
	/** Gossip addresses of other agents. */
	readonly Join: readonly string[];
	/** The RPC addresses (`host:port`) of some of the servers. */
	readonly Servers: readonly string[];
	readonly Tokens: { readonly Agent: string; readonly DNS: string };
}

/** The progress of converting an open cluster to a secure one. */
export interface ClusterStageReport {
	readonly Stage: ClusterStage;
	readonly Agents: readonly {
		readonly Node: string;
		/** Why the agent is not ready for the next stage; empty if it is. */
		readonly Lacks: string;
		/** Whether the agent will become ready soon without intervention. */
		readonly Moving: boolean;
	}[];
}

/** The CA that signs the agents' certificates, and the progress of its rotation. */
export interface ClusterAuthority {
	/** The SHA-256 hash of the CA's public key. */
	readonly ID: string;
	/**
	 * The current step of the rotation. `trust`: agents are adding the new CA to the ones that they trust. `renew`:
	 * agents are getting certificates from the new CA. `none`: no rotation is in progress.
	 */
	readonly Step: "none" | "trust" | "renew";
	/** Whether the rotation proceeds without waiting for unreachable agents. */
	readonly Now: boolean;
	/** When the rotation started. Absent if none is in progress. */
	readonly Started?: string;
	/** The agents that have not yet completed this step. */
	readonly Waiting: readonly {
		readonly Node: string;
		/** `trust`: the agent does not trust the new CA yet. `certificate`: it has no certificate from the new CA yet. */
		readonly Needs: "trust" | "certificate";
		readonly Reachable: boolean;
		/** Whether it is a Consul client agent, whose reachability is not known. */
		readonly Consul: boolean;
		readonly CertificateExpires: string;
	}[];
}

/** `/v1/disco/cluster` (disco only): the membership of a cluster that was created by `disco cluster init`. */
export interface MembershipClient {
	/**
	 * Creates a token for `disco cluster join`. The token itself is returned only once. `TTL` is a Go duration (default:
	 * `1h`).
	 */
	createJoinToken(
		token: {
			readonly Kind: "server" | "client" | "datacenter";
			readonly TTL?: string;
			readonly Uses?: number;
			readonly Node?: string;
			/** Name of the datacenter to create. Only for the kind `datacenter`. */
			readonly NewDatacenter?: string;
			/**
			 * If true, the agent does not receive the balancer token or the key that protects the routes' certificates, so it
			 * cannot run a balancer. Only for the kind `client`.
			 */
			readonly NoBalancer?: boolean;
		},
		options?: CallOptions,
	): Promise<{ readonly ID: string; readonly Token: string }>;
	joinTokens(options?: CallOptions): Promise<readonly JoinTokenInfo[]>;
	revokeJoinToken(id: string, options?: CallOptions): Promise<void>;
	agents(options?: CallOptions): Promise<readonly AdmittedAgent[]>;
	/** Returns the cluster's CA and the progress of its rotation. */
	authority(options?: CallOptions): Promise<ClusterAuthority>;
	/**
	 * Starts rotating the CA. With `Now`, the rotation does not wait for unreachable agents, so they have to join again.
	 */
	rotateAuthority(request?: { readonly Now?: boolean }, options?: CallOptions): Promise<ClusterAuthority>;
	/** Makes the servers reject the certificate and tokens of a node's agent. Safe to call more than once. */
	removeAgent(node: string, options?: CallOptions): Promise<void>;
	/**
	 * Admits a Consul client agent, or renews its certificate, which is valid for a year. Without a public key (PEM), the
	 * agent has to request a certificate itself (`auto_encrypt`).
	 */
	admitConsulAgent(
		agent: { readonly Node: string; readonly PublicKey?: string },
		options?: CallOptions,
	): Promise<ConsulAgentAdmission>;
	/**
	 * Creates a gossip key, and returns a reference that `operator.installKey` and `useKey` accept instead of the key.
	 * Agents fetch the key itself from a server, so agents that were removed from the cluster never see it.
	 */
	createGossipKey(options?: CallOptions): Promise<{ readonly Reference: string }>;
	/**
	 * Replaces the key (32 bytes in base64) with which the balancers encrypt their stored data. Unlike
	 * `disco cluster rotate routes`, it does not re-encrypt the existing data.
	 */
	replaceRoutesKey(key: string, options?: CallOptions): Promise<void>;
	/**
	 * Returns the progress of securing the cluster. Fails with status 404 if the cluster has no CA, or was secure from
	 * the start.
	 */
	stage(options?: CallOptions): Promise<ClusterStageReport>;
	/**
	 * Advances to the next stage, or returns to the previous one. If some agents are not ready, fails with status 409 and
	 * lists them.
	 */
	changeStage(
		change: { readonly Direction: "next" | "back"; readonly Force?: boolean },
		options?: CallOptions,
	): Promise<ClusterStageReport>;
	/** Creates the CA for an open cluster. The agent must be the leader. Keys and certificates are in PEM format. */
	secure(
		request: { readonly ManagementToken: string; readonly Authority?: string; readonly AuthorityKey?: string },
		options?: CallOptions,
	): Promise<void>;
	/**
	 * Uses a join token to give the agent a certificate for the cluster that it is already in, while that cluster is
	 * being converted to a secure one.
	 */
	join(token: string, options?: CallOptions): Promise<void>;
	/**
	 * Returns the server's management token. To prove that it has access to the server's data directory, the caller must
	 * first create the file `cluster/login-HASH` there, where `HASH` is the SHA-256 hash of `proof`.
	 */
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
