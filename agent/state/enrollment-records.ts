import type { ClusterStage } from "../../lib/api/index.ts";
import type { Indexed } from "./records.ts";

/** The key that signs the certificates of a cluster's agents. */
export interface SignerContent {
	/** Its certificate in PEM. Agents trust it, or an authority that has signed it. */
	readonly certificate: string;
	/**
	 * Certificates (PEM) that agents present after their own one. With them, agents that trust only a former authority, or that of the primary
	 * datacenter, accept the certificates of this key.
	 */
	readonly chain: readonly string[];
	/** The private key, encrypted with a seal key that the state does not contain. */
	readonly sealedKey: string;
	/**
	 * The seal key, encrypted with the public key of each server that has to learn it, by node ID. All other servers have it in their identity
	 * files.
	 */
	readonly sealKeys: Readonly<Record<string, string>>;
}

/** The replacement of the authority, while it is in progress. */
export interface RotationContent {
	readonly startedMs: number;
	/** Whether the old authority is removed without waiting for agents that are not reachable. */
	readonly isUrgent: boolean;
	/** Signs as soon as the agents trust it. Absent if it signs already. */
	readonly next?: SignerContent;
}

/** The authorities of a cluster that `disco cluster init` created: the one that signs certificates, and those that agents trust. */
export interface EnrollmentContent {
	/** Certificates (PEM) of the authorities that agents trust, the newest first. */
	readonly authorities: readonly string[];
	readonly signer: SignerContent;
	readonly domain: string;
	/** The host in the URIs of certificates, which stays the same when the authority is replaced. If absent, it follows from `authorities`. */
	readonly trustDomain?: string;
	readonly rotation?: RotationContent;
	/** The balancers' secret after a rotation: its ID, and a copy that is encrypted for each server, by node ID. */
	readonly routesKey?: { readonly id: string; readonly sealed: Readonly<Record<string, string>> };
	/** Subjects (as Node prints them) of authorities whose keys were stolen. Servers close the connections for which these signed a certificate. */
	readonly revoked?: readonly string[];
	/** How far a cluster is that was open before; absent in one that was secure from the start. */
	readonly stage?: ClusterStage;
}

export interface EnrollmentRecord extends EnrollmentContent, Indexed {}

/** The fields that logs and snapshots of data format 3 have instead of `authorities` and `signer`. */
export interface FormerEnrollmentContent {
	readonly authority: string;
	readonly sealedKey: string;
	readonly domain: string;
	readonly trustDomain?: string;
}

/** A datacenter has one record for all its agents. Its node name is `*.NAME`, and its ID and key are those of its authority. */
export type AgentKind = "server" | "client" | "datacenter";

/** Admits new agents. Only a hash of its secret is stored. */
export interface JoinTokenRecord {
	readonly id: string;
	readonly kind: AgentKind;
	readonly secretHash: string;
	/** The only node that it admits; empty for any. */
	readonly node: string;
	readonly createdMs: number;
	readonly expiresMs: number;
	readonly usesLeft: number;
	/** Set if its agents get neither the token of a balancer nor the key to the certificates of routes. */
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
	/** `caId` of the key that signed its certificate; absent in data format 3, where a cluster had only one. */
	readonly signerId?: string;
	/** PEM. Only for servers, and absent in data format 3. */
	readonly publicKey?: string;
	/** Whether it is a client agent of Consul. */
	readonly isConsul?: boolean;
	/** Accessor IDs of the tokens that it got. */
	readonly accessorIds: readonly string[];
	/** Whether the servers refuse its certificate. */
	readonly isRemoved: boolean;
}

export type EnrollmentChange =
	/** Has no effect if the cluster has an authority. */
	| { readonly kind: "create"; readonly content: EnrollmentContent | FormerEnrollmentContent }
	/** Replaces the content of the cluster's record if its `modifyIndex` is still `index`. Needs data format 4 on all servers. */
	| { readonly kind: "set"; readonly content: EnrollmentContent; readonly index: number }
	| { readonly kind: "token-set"; readonly token: JoinTokenRecord }
	| { readonly kind: "token-delete"; readonly id: string }
	/**
	 * Also uses the join token once; an empty `usedToken` uses none. Has no effect if the token is used up or unknown, if another agent has the
	 * name, or if the agent was removed.
	 */
	| { readonly kind: "admit"; readonly admission: AdmissionRecord; readonly usedToken: string }
	/** Replaces the record of an agent that is known. */
	| { readonly kind: "update"; readonly admission: AdmissionRecord }
	/** Deletes the records of agents. Needs data format 4 on all servers. */
	| { readonly kind: "forget"; readonly nodeIds: readonly string[] };

export type EnrollmentSnapshotRecord =
	/** Also has the fields of data format 3, so that its servers can read the snapshots of newer ones during an upgrade. */
	/** The name of this kind stays, because `disco snapshot` shows it. */
	| { readonly kind: "membership"; readonly value: FormerEnrollmentContent & Indexed & Partial<EnrollmentContent> }
	| { readonly kind: "join-token"; readonly value: JoinTokenRecord }
	| { readonly kind: "admission"; readonly value: AdmissionRecord };
