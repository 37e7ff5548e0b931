import type { ClusterStage } from "../../protocol/api/index.ts";
import type { Admission, BoundJoinRequest } from "../enrollment/identity/index.ts";
import type { AdmissionRecord, AgentKind, JoinTokenRecord } from "../state/index.ts";
import type { ReadOptions, Result, WriteOptions } from "./options.ts";

/** The request to create a join token, which lets new agents enroll in the cluster. */
export interface JoinTokenInput {
	readonly kind: AgentKind;
	readonly ttlMs: number;
	/** How many times the token can be used. */
	readonly uses: number;
	/** The only node that the token admits; empty for any node. In a token for a datacenter, the datacenter's name. */
	readonly node: string;
	/**
	 * Set if the agents that the token admits receive neither a balancer token nor the key that protects the routes'
	 * certificates.
	 */
	readonly noBalancer?: true;
}

/** A Consul client agent. */
export interface ConsulAgent {
	readonly node: string;
	/** The agent's public key in PEM, or empty if the agent will request its certificate itself (`auto_encrypt`). */
	readonly publicKey: string;
}

/** A join token without its secret. */
export type RedactedJoinToken = Omit<JoinTokenRecord, "secretHash">;

/**
 * The state that an agent reports to the leader with each `follow` call. The leader uses it to decide when a CA
 * rotation can take its next step, or when the cluster can move to its next stage (see `StageReport`).
 */
export interface FollowReport {
	readonly nodeId: string;
	readonly node: string;
	/** The `caId` of each CA that the agent trusts. */
	readonly trusts: readonly string[];
	/** The `caId` of the CA that signed the agent's certificate. */
	readonly signerId: string;
	/** The public key of the agent's certificate, in PEM. */
	readonly publicKey: string;
	/** The stage whose settings the agent uses; absent in a cluster that was secure from the start. */
	readonly stage?: ClusterStage;
	/** On a server: the addresses of agents that are connected to it without TLS. */
	readonly plainPeers?: readonly string[];
}

/** The cluster settings that an agent must use. */
export interface FollowResult {
	/** Certificates (PEM) of the CAs to trust, newest first. */
	readonly authorities: readonly string[];
	/** The `caId` of the CA that signs certificates. An agent whose certificate is from another CA requests a new one. */
	readonly signerId: string;
	/**
	 * Agents request their new certificate after a random delay of up to this long, so that they do not all do so at the
	 * same time.
	 */
	readonly spreadMs: number;
	/**
	 * The ID of the current routes key, which protects the routes' certificates. An agent that has a different key renews
	 * its own certificate, and receives the current key with it. Absent before the first rotation.
	 */
	readonly routesKeyId?: string;
	/** The stage whose settings to use; absent in a cluster that was secure from the start. */
	readonly stage?: ClusterStage;
}

/**
 * The progress of securing an open cluster, which is one whose agents trust each other without certificates. It passes
 * through several stages, and all agents must be ready before it moves to the next one.
 */
export interface StageReport {
	readonly stage: ClusterStage;
	/** The `caId` of each CA that agents trust. */
	readonly authorityIds: readonly string[];
	/** The agents in the gossip pool, ordered by name. */
	readonly agents: readonly StagedAgent[];
}

export interface StagedAgent {
	readonly node: string;
	/** Why the agent is not ready for the next stage; empty if it is ready. */
	readonly lacks: string;
	/** Whether the agent will soon become ready without an operator's help. */
	readonly isMoving: boolean;
}

export interface StageChange {
	readonly direction: "next" | "back";
	/** Whether to proceed even if some agents are not ready. They may be cut off from the cluster until they rejoin. */
	readonly isForced: boolean;
}

/**
 * The step that an agent must take before the old CA can be removed: trust the new CA, or get a certificate from it.
 */
export type AgentNeed = "trust" | "certificate";

/** The cluster's CA, and the progress of its rotation. */
export interface CaStatus {
	/** The `caId` of the CA that signs certificates. */
	readonly signerId: string;
	/**
	 * During `trust`, agents start trusting the new CA. During `renew`, they get certificates from it. `none` means that
	 * no rotation is in progress.
	 */
	readonly step: "none" | "trust" | "renew";
	/** 0 if no rotation is in progress. */
	readonly startedMs: number;
	/** Whether the rotation proceeds without waiting for unreachable agents. */
	readonly isUrgent: boolean;
	/** The agents that still depend on the old CA. */
	readonly waiting: readonly {
		readonly node: string;
		readonly need: AgentNeed;
		readonly isReachable: boolean;
		/** Whether it is a Consul client agent, which cannot report its state. */
		readonly isConsul: boolean;
		/** When the agent's certificate expires. After that, the agent no longer needs the old CA. */
		readonly expiresMs: number;
	}[];
}

/**
 * Enrolls agents in a cluster that was created by `disco cluster init`. The leader handles all methods. In other
 * clusters, they fail with `MEMBERSHIP_OFF`.
 */
export interface EnrollmentEndpoints {
	/** Creates a join token, and returns its ID and its text. */
	createToken(input: JoinTokenInput, options: WriteOptions): Promise<{ readonly id: string; readonly token: string }>;
	tokens(options: WriteOptions): Promise<readonly RedactedJoinToken[]>;
	/** Fails with `JOIN_TOKEN_UNKNOWN`. */
	deleteToken(id: string, options: WriteOptions): Promise<void>;
	agents(options: WriteOptions): Promise<readonly AdmissionRecord[]>;
	/**
	 * Signs a certificate for a new agent, or renews an existing agent's. Fails with `JOIN_REFUSED` and a message that
	 * says what to do.
	 */
	admit(applicant: BoundJoinRequest, options: WriteOptions): Promise<Admission>;
	/**
	 * Admits a Consul client agent, which cannot join on its own, or renews its certificate. If no public key is given,
	 * the agent must request a certificate itself (`auto_encrypt`). Fails with `JOIN_REFUSED`.
	 */
	admitConsul(agent: ConsulAgent, options: WriteOptions): Promise<Admission>;
	/**
	 * A blocking query that reports an agent's state and returns the settings that it must use, once they have changed
	 * since `minIndex`. Every agent keeps one such call open to the leader, so the leader knows the state of all
	 * reachable agents. Fails with `AGENT_UNKNOWN`.
	 */
	follow(report: FollowReport, options: ReadOptions): Promise<Result<FollowResult>>;
	/** Returns the progress of securing the cluster. Fails with `STAGE_NONE` if the cluster was secure from the start. */
	stage(options: WriteOptions): Promise<StageReport>;
	/**
	 * Moves to the next stage, or back to the previous one. Agents follow within seconds. Fails with `STAGE_NONE`, or
	 * with `STAGE_REFUSED` and a list of the agents that are not ready.
	 */
	changeStage(change: StageChange, options: WriteOptions): Promise<StageReport>;
	/** Returns the status of the cluster's CA. */
	authority(options: WriteOptions): Promise<CaStatus>;
	/**
	 * Starts or resumes a CA rotation. An urgent rotation does not wait for unreachable agents, which then have to
	 * rejoin. Fails with `ROTATION_REFUSED` or `SERVERS_OUTDATED`.
	 */
	rotateAuthority(isUrgent: boolean, options: WriteOptions): Promise<CaStatus>;
	/**
	 * Makes the servers reject the certificate of a node's agent, closes the agent's connections, and deletes its tokens.
	 * If the agent is a server, it also stops being a Raft voter. Safe to retry. Fails with `AGENT_UNKNOWN` or
	 * `SERVER_LAST`.
	 */
	remove(node: string, options: WriteOptions): Promise<void>;
	/**
	 * Creates a gossip key that no agent uses yet, and returns a reference to it, in base64. `operator.keyring` accepts
	 * the reference in place of the key. Only the reference is then sent by gossip, so removed agents cannot learn the
	 * key; the remaining agents fetch it with `gossipKey`.
	 */
	createGossipKey(options: WriteOptions): Promise<string>;
	/** Distributes a new `Identity.routesKey` to all agents that have one. Fails with `ROTATION_REFUSED`. */
	replaceRoutesKey(key: string, options: WriteOptions): Promise<void>;
	/**
	 * Resolves a reference to its gossip key (base64) for a node's agent. Fails with `GOSSIP_KEY_UNKNOWN` or
	 * `AGENT_UNKNOWN`.
	 */
	gossipKey(node: string, reference: string, options: WriteOptions): Promise<string>;
}
