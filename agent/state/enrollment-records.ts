import type { ClusterStage } from "../../protocol/api/index.ts";
import type { Indexed } from "./records.ts";

/** The key that signs the certificates of a cluster's agents. */
export interface SignerContent {
	/** The key's certificate in PEM. Agents trust either this certificate or a CA that has signed it. */
	readonly certificate: string;
	/**
	 * Certificates (PEM) that agents present after their own. They let agents that trust only a previous CA, or the
	 * primary datacenter's CA, accept certificates signed by this key.
	 */
	readonly chain: readonly string[];
	/**
	 * The private key, encrypted with a symmetric key (the seal key). The state never holds the seal key in plain text.
	 */
	readonly sealedKey: string;
	/**
	 * Copies of the seal key for the servers that do not have it yet, keyed by node ID. Each copy is encrypted with that
	 * server's public key. All other servers already have the seal key in their identity files.
	 */
	readonly sealKeys: Readonly<Record<string, string>>;
	/** The keys with which previous signers encrypted secret KV values, encrypted with the seal key. */
	readonly sealedValueKeys?: string;
}

/** A CA rotation that is in progress. */
export interface RotationContent {
	readonly startedMs: number;
	/** Whether the old CA is removed without waiting for unreachable agents. */
	readonly isUrgent: boolean;
	/** The new signer, which takes over as soon as the agents trust it. Absent once it has taken over. */
	readonly next?: SignerContent;
}

/**
 * The CAs of a cluster created by `disco cluster init`: the one that signs certificates, and those that agents trust.
 */
export interface EnrollmentContent {
	/** Certificates (PEM) of the CAs that agents trust, newest first. */
	readonly authorities: readonly string[];
	readonly signer: SignerContent;
	readonly domain: string;
	/**
	 * The host part of the URIs in certificates, which stays the same when the CA is rotated. If absent, it is derived
	 * from `authorities`.
	 */
	readonly trustDomain?: string;
	readonly rotation?: RotationContent;
	/**
	 * The key that protects the routes' certificates: its ID, and an encrypted copy for each server, keyed by node ID.
	 * Present only after that key has been rotated.
	 */
	readonly routesKey?: { readonly id: string; readonly sealed: Readonly<Record<string, string>> };
	/**
	 * Subjects (in the format of Node.js's `X509Certificate`) of CAs whose keys were stolen. Servers close connections
	 * that use a certificate signed by one of them.
	 */
	readonly revoked?: readonly string[];
	/**
	 * The stage that the cluster has reached in its migration from unsecured to secure. Absent if the cluster was secure
	 * from the start.
	 */
	readonly stage?: ClusterStage;
}

export interface EnrollmentRecord extends EnrollmentContent, Indexed {}

/** The fields that logs and snapshots in data format 3 have instead of `authorities` and `signer`. */
export interface LegacyEnrollmentContent {
	readonly authority: string;
	readonly sealedKey: string;
	readonly domain: string;
	readonly trustDomain?: string;
}

/**
 * The kind of agent that is admitted. `datacenter` is not a single agent, but stands for all agents of another
 * datacenter. Its record has the node name `*.NAME`, and the ID and key of that datacenter's CA.
 */
export type AgentKind = "server" | "client" | "datacenter";

/** A token that admits new agents. Only a hash of its secret is stored. */
export interface JoinTokenRecord {
	readonly id: string;
	readonly kind: AgentKind;
	readonly secretHash: string;
	/** The only node that the token admits, or empty to admit any node. */
	readonly node: string;
	readonly createdMs: number;
	readonly expiresMs: number;
	readonly usesLeft: number;
	/**
	 * Set if the agents that it admits receive neither a balancer token nor the key that protects the routes'
	 * certificates.
	 */
	readonly noBalancer?: true;
}

/** An agent that was admitted. */
export interface AdmissionRecord {
	readonly nodeId: string;
	readonly node: string;
	readonly kind: AgentKind;
	/** Hash of the public key in its certificate. */
	readonly keyHash: string;
	/** The join token that admitted it; empty for the first agent of the cluster. */
	readonly tokenId: string;
	readonly admittedMs: number;
	/** When its certificate expires. */
	readonly expiresMs: number;
	/**
	 * The ID (`caId`) of the CA key that signed the agent's certificate. Absent in data format 3, where a cluster had
	 * only one such key.
	 */
	readonly signerId?: string;
	/** The agent's public key in PEM. Set only for servers, and absent in data format 3. */
	readonly publicKey?: string;
	/** Whether it is a Consul client agent. */
	readonly isConsul?: boolean;
	/** Accessor IDs of the tokens that were issued to it. */
	readonly accessorIds: readonly string[];
	/** Whether the agent was removed from the cluster. If so, the servers reject its certificate. */
	readonly isRemoved: boolean;
}

/** A write to the enrollment table, as it is stored in the Raft log. */
export type EnrollmentChange =
	/** Stores the cluster's first CA. Has no effect if the cluster already has one. */
	| { readonly kind: "create"; readonly content: EnrollmentContent | LegacyEnrollmentContent }
	/**
	 * Replaces the content of the cluster's record if its `modifyIndex` is still `index`. Needs data format 4 on all
	 * servers.
	 */
	| { readonly kind: "set"; readonly content: EnrollmentContent; readonly index: number }
	| { readonly kind: "token-set"; readonly token: JoinTokenRecord }
	| { readonly kind: "token-delete"; readonly id: string }
	/**
	 * Admits an agent and consumes one use of the join token, unless `usedToken` is empty. Has no effect if the token is
	 * used up or unknown, if another agent has the same name, or if the agent was removed.
	 */
	| { readonly kind: "admit"; readonly admission: AdmissionRecord; readonly usedToken: string }
	/** Replaces the record of a known agent. */
	| { readonly kind: "update"; readonly admission: AdmissionRecord }
	/** Deletes the records of agents. Needs data format 4 on all servers. */
	| { readonly kind: "forget"; readonly nodeIds: readonly string[] };

export type EnrollmentSnapshotRecord =
	/**
	 * The enrollment record. The kind is called "membership" rather than "enrollment", and cannot be renamed, because
	 * `disco snapshot` displays it.
	 */
	| {
			readonly kind: "membership";
			readonly value: EnrollmentRecord | (LegacyEnrollmentContent & Indexed & Partial<EnrollmentContent>);
	  }
	| { readonly kind: "join-token"; readonly value: JoinTokenRecord }
	| { readonly kind: "admission"; readonly value: AdmissionRecord };
