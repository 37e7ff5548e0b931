import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { ClusterStage } from "../../../lib/api/index.ts";
import { InOrder } from "../../../lib/async/in-order.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { makeDirs, writeFileAtomic } from "../../../lib/node/index.ts";

/** What an agent of a cluster from `disco cluster init` needs to start: the content of `DATA_DIR/cluster/identity.json`. */
export interface Identity {
	readonly format: 1;
	readonly kind: "server" | "client";
	readonly datacenter: string;
	readonly domain: string;
	readonly node: string;
	readonly nodeId: string;
	/** Certificates of the authorities to trust, the newest first. All certificates and keys are in PEM. */
	readonly authorities: readonly string[];
	/** The agent's certificate, and behind it those that lead to former authorities, or to that of the primary datacenter. */
	readonly certificate: string;
	readonly privateKey: string;
	/** Key of the gossip encryption. */
	readonly gossipKey: string;
	/** Addresses of other agents for gossip. */
	readonly join: readonly string[];
	/** `host:port` of some servers' server ports, for an agent that gossip does not reach. */
	readonly servers: readonly string[];
	readonly tokens: IdentityTokens;
	/** The secret with which balancers seal private keys, in base64. Only in a cluster of `disco cluster init -balancers`, and never readable in its state. */
	readonly routesKey?: string;
	/** Absent in the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
	/** Only on servers, which sign certificates. */
	readonly authorityKey?: CaKey;
	/** How far a cluster is that was open before; absent in one that was secure from the start. */
	readonly stage?: ClusterStage;
	/** The restore of the cluster that this agent belongs to (see incarnation.ts); absent if there was none. */
	readonly incarnation?: number;
	/** See `Allegiance.copies`. */
	readonly copies?: readonly number[];
	/** Only on the first server until it has created the cluster. */
	readonly founding?: Founding;
}

/** The programs that get a token of their own on each machine: disco-registrator, disco-template, and with `routesKey` its balancer. */
export const tools = ["registrator", "template", "balancer"] as const;
export type Tool = (typeof tools)[number];

export function toolName(tool: Tool): string {
	return tool === "balancer" ? "the balancer" : `disco-${tool}`;
}

/** The tokens of the tools are absent if an older version has admitted the agent. */
export interface IdentityTokens extends Readonly<Partial<Record<Tool, string>>> {
	readonly agent: string;
	readonly dns: string;
	/** Copies policies, roles and tokens from the primary datacenter. Only on servers of other datacenters. */
	readonly replication?: string;
}

/** The first datacenter of a cluster. Its authority has signed those of the others, which copy its policies, roles and tokens. */
export interface PrimaryDatacenter {
	readonly datacenter: string;
	/** Addresses of some of its servers for gossip between datacenters, and `host:port` of their server ports. Empty on client agents. */
	readonly join: readonly string[];
	readonly servers: readonly string[];
}

/** What the first server writes into the new state. */
export interface Founding {
	/** Empty in other datacenters than the primary one, from which they copy their tokens. */
	readonly managementToken: string;
	/** Set until the data of a snapshot is complete (`disco cluster init -restore`). The agent must not start before. */
	readonly isRestoring?: true;
}

/**
 * The private key that signs certificates, encrypted, and the key that decrypts it. The replicated state has only the first one. A server also
 * stores the first one here, because it has to renew its own certificate if no other server answers.
 */
export interface CaKey {
	readonly sealed: string;
	readonly sealKey: string;
	/** `Signer.certificate` and `Signer.chain`; absent until the authority is replaced for the first time: the last of `Identity.authorities` signs. */
	readonly certificate?: string;
	readonly chain?: readonly string[];
}

const fileModes = { mode: 0o600 };

function identityPath(dataDir: string): string {
	return join(dataDir, "cluster", "identity.json");
}

/** Returns the file that has the token of a tool. */
export function toolTokenPath(dataDir: string, tool: Tool): string {
	return join(dataDir, "cluster", `${tool}.token`);
}

/** Returns the file that has `Identity.routesKey`, for the option `-key-file` of a balancer. */
export function routesKeyPath(dataDir: string): string {
	return join(dataDir, "cluster", "routes.key");
}

/** Reads the identity of an agent; undefined if the folder does not belong to such a cluster. Fails with `IDENTITY_INVALID`. */
export function readIdentity(dataDir: string): Identity | undefined {
	const path = identityPath(dataDir);
	let text: string;
	try {
		text = readFileSync(path, "utf8");
	} catch (error) {
		if (errorCode(error) === "ENOENT" || errorCode(error) === "ENOTDIR") return undefined;
		throw invalid(path, `it cannot be read: ${errorMessage(error)}`, error);
	}
	return parseIdentity(path, text);
}

/** Returns the content of an identity file. `path` is for errors. Fails with `IDENTITY_INVALID`. */
export function parseIdentity(path: string, text: string): Identity {
	let identity: Partial<Identity>;
	try {
		identity = JSON.parse(text) as Partial<Identity>;
	} catch (error) {
		throw invalid(path, "it is damaged; remove it, and join the cluster again with a new token", error);
	}
	if (identity.format !== 1)
		throw invalid(path, "a newer version of disco wrote it; run that one on this data directory");
	return identity as Identity;
}

/** Writes a new identity and the files with the secrets of the tools, all readable only for the agent's user. */
export async function writeIdentity(dataDir: string, identity: Identity): Promise<void> {
	makeDirs(join(dataDir, "cluster"), 0o700);
	const secrets = new Map(tools.map((tool) => [toolTokenPath(dataDir, tool), identity.tokens[tool]]));
	for (const [path, secret] of secrets.set(routesKeyPath(dataDir), identity.routesKey)) {
		if (secret === undefined) await rm(path, { force: true });
		else await writeFileAtomic(path, `${secret}\n`, fileModes);
	}
	// This comes last, because an interrupted command starts again only if the identity is missing.
	await writeIdentityFile(dataDir, identity);
}

function writeIdentityFile(dataDir: string, identity: Identity): Promise<void> {
	return writeFileAtomic(identityPath(dataDir), `${JSON.stringify(identity, undefined, "\t")}\n`, fileModes);
}

const changes = new InOrder();

/**
 * Changes the stored identity. Several parts of an agent do this at any time, so `change` gets the present content, and changes are made one after
 * the other. Returns the new identity; undefined if the folder has none.
 */
export function changeIdentity(
	dataDir: string,
	change: (identity: Identity) => Identity,
): Promise<Identity | undefined> {
	return changes.run(async () => {
		const identity = readIdentity(dataDir);
		if (identity === undefined) return undefined;
		const changed = change(identity);
		if (changed.routesKey !== undefined && changed.routesKey !== identity.routesKey)
			await writeFileAtomic(routesKeyPath(dataDir), `${changed.routesKey}\n`, fileModes);
		if (changed !== identity) await writeIdentityFile(dataDir, changed);
		return changed;
	});
}

function invalid(path: string, why: string, cause: unknown = undefined): DiscoError {
	return new DiscoError("IDENTITY_INVALID", `${path}: ${why}`, { cause });
}
