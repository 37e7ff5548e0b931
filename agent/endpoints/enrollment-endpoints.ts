import type { ClusterStage } from "../../lib/api/index.ts";
import type { Admission, BoundJoinRequest } from "../security/identity/index.ts";
import type { AdmissionRecord, AgentKind, JoinTokenRecord } from "../state/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./options.ts";

/** The request for a join token. */
export interface JoinTokenInput {
	readonly kind: AgentKind;
	readonly ttlMs: number;
	readonly uses: number;
	/** The only node that it admits; empty for any. For a datacenter, its name. */
	readonly node: string;
	/** See `JoinTokenRecord.noBalancer`. Leaders up to 0.3.0 refuse the field. */
	readonly noBalancer?: true;
}

/** A client agent of Consul. */
export interface ConsulAgent {
	readonly node: string;
	/** PEM, or empty. */
	readonly publicKey: string;
}

/** A join token without its secret. */
export type ShownJoinToken = Omit<JoinTokenRecord, "secretHash">;

/** The state that an agent reports to the leader, so that the leader knows when the cluster can take its next step. */
export interface FollowReport {
	readonly nodeId: string;
	readonly node: string;
	/** `caId` of the authorities that it trusts, and of the key that signed its certificate. */
	readonly trusts: readonly string[];
	readonly signerId: string;
	/** The public key of its certificate in PEM. */
	readonly publicKey: string;
	/** The stage whose settings it uses; absent in a cluster that was secure from the start. */
	readonly stage?: ClusterStage;
	/** On a server: the addresses of agents that are connected to it without TLS. */
	readonly plainPeers?: readonly string[];
}

/** The settings of the cluster that an agent has to use. */
export interface FollowResult {
	/** Certificates (PEM) of the authorities to trust, the newest first. */
	readonly authorities: readonly string[];
	/** If another key has signed the agent's certificate, it asks for a new one. */
	readonly signerId: string;
	/** Agents ask at a random time within this one, so that they do not all ask together. */
	readonly spreadMs: number;
	/** If the agent has another routes key, it renews its certificate to get this one. Absent before the first rotation. */
	readonly routesKeyId?: string;
	/** The stage whose settings to use; absent in a cluster that was secure from the start. */
	readonly stage?: ClusterStage;
}

/** How far an open cluster is on its way to becoming secure. */
export interface StageReport {
	readonly stage: ClusterStage;
	/** `caId` of the authorities that agents trust. */
	readonly authorityIds: readonly string[];
	/** The agents of the pool by name. */
	readonly agents: readonly StagedAgent[];
}

export interface StagedAgent {
	readonly node: string;
	/** Why it is not ready for the next stage; empty if it is. */
	readonly lacks: string;
	/** Whether it will be ready soon by itself. */
	readonly isMoving: boolean;
}

export interface StageChange {
	readonly direction: "next" | "back";
	/** Continues although some agents are not ready. They may lose the cluster until they join again. */
	readonly isForced: boolean;
}

/** The step that an agent has to take before the old authority can be removed: trust the new one, or get a certificate from it. */
export type AgentNeed = "trust" | "certificate";

/** The authority of the cluster, and how far its replacement is. */
export interface CaStatus {
	/** `caId` of the one that signs certificates. */
	readonly signerId: string;
	/** `trust`: agents learn to trust the new authority. `renew`: they get certificates from it. `none`: no replacement is in progress. */
	readonly step: "none" | "trust" | "renew";
	/** 0 if no replacement is in progress. */
	readonly startedMs: number;
	readonly isUrgent: boolean;
	readonly waiting: readonly {
		readonly node: string;
		readonly need: AgentNeed;
		readonly isReachable: boolean;
		/** Whether it is a client agent of Consul, which cannot report anything. */
		readonly isConsul: boolean;
		/** When its certificate expires. The old authority is then no longer needed for it. */
		readonly expiresMs: number;
	}[];
}

/**
 * Enrolls agents in a cluster that `disco cluster init` created. The leader answers all methods. They fail with `MEMBERSHIP_OFF` in other
 * clusters.
 */
export interface EnrollmentEndpoints {
	/** Returns the text of a new join token. */
	createToken(input: JoinTokenInput, options: WriteOptions): Promise<{ readonly id: string; readonly token: string }>;
	tokens(options: WriteOptions): Promise<readonly ShownJoinToken[]>;
	/** Fails with `JOIN_TOKEN_UNKNOWN`. */
	deleteToken(id: string, options: WriteOptions): Promise<void>;
	agents(options: WriteOptions): Promise<readonly AdmissionRecord[]>;
	/** Signs a certificate for a new agent, or for one that renews its own. Fails with `JOIN_REFUSED`, which says what to do. */
	admit(applicant: BoundJoinRequest, options: WriteOptions): Promise<Admission>;
	/**
	 * Admits a client agent of Consul, which cannot join by itself, or renews its certificate. Without a public key, it has to ask for a
	 * certificate itself (`auto_encrypt`). Fails with `JOIN_REFUSED`.
	 */
	admitConsul(agent: ConsulAgent, options: WriteOptions): Promise<Admission>;
	/**
	 * Returns what has changed for an agent since `minIndex`, and waits for the next change. Every agent always has one such call at the leader,
	 * so the leader knows the state of all agents that are reachable. Fails with `AGENT_UNKNOWN`.
	 */
	follow(report: FollowReport, options: ReadOptions): Promise<Result<FollowResult>>;
	/** Fails with `STAGE_NONE` if the cluster was secure from the start. */
	stage(options: WriteOptions): Promise<StageReport>;
	/**
	 * Begins the next stage, or goes back to the one before. Agents follow within seconds. Fails with `STAGE_NONE`, and with `STAGE_REFUSED` if
	 * agents are not ready, which it names.
	 */
	changeStage(change: StageChange, options: WriteOptions): Promise<StageReport>;
	authority(options: WriteOptions): Promise<CaStatus>;
	/**
	 * Begins to replace the authority, or continues. An urgent replacement does not wait for agents that are not reachable; they have to join
	 * again. Fails with `ROTATION_REFUSED` and `SERVERS_OUTDATED`.
	 */
	rotateAuthority(isUrgent: boolean, options: WriteOptions): Promise<CaStatus>;
	/**
	 * Makes servers refuse the certificate of a node's agent, closes its connections, and deletes its tokens. A server also loses its vote. It
	 * can be repeated. Fails with `AGENT_UNKNOWN` or `SERVER_LAST`.
	 */
	remove(node: string, options: WriteOptions): Promise<void>;
	/**
	 * Creates a gossip key that no agent uses yet, and returns its reference in base64. `operator.keyring` accepts it instead of the key, so that
	 * agents that were removed do not receive the key by gossip.
	 */
	createGossipKey(options: WriteOptions): Promise<string>;
	/** Gives a new `Identity.routesKey` to all agents that have one. Fails with `ROTATION_REFUSED`. */
	replaceRoutesKey(key: string, options: WriteOptions): Promise<void>;
	/** Returns the gossip key (base64) with a reference to the agent of a node. Fails with `GOSSIP_KEY_UNKNOWN` or `AGENT_UNKNOWN`. */
	gossipKey(node: string, reference: string, options: WriteOptions): Promise<string>;
}
