import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { InOrder } from "../../../lib/async/in-order.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import { makeDirs, writeFileAtomic } from "../../../lib/node/index.ts";
import type { ClusterStage } from "../../../protocol/api/index.ts";

/**
 * The content of `DATA_DIR/cluster/identity.json`: everything that an agent needs to start in a cluster created by
 * `disco cluster init`.
 */
export interface Identity {
	readonly format: 1;
	readonly kind: "server" | "client";
	readonly datacenter: string;
	readonly domain: string;
	readonly node: string;
	readonly nodeId: string;
	/** The trusted CA certificates, newest first. All certificates and keys are in PEM format. */
	readonly authorities: readonly string[];
	/** The agent's certificate, followed by the chain that leads to previous CAs or to the primary datacenter's CA. */
	readonly certificate: string;
	readonly privateKey: string;
	/** The gossip encryption key. */
	readonly gossipKey: string;
	/** Gossip addresses of other agents. */
	readonly join: readonly string[];
	/**
	 * The RPC addresses (`host:port`) of some servers, which the agent uses when it cannot find servers through gossip.
	 */
	readonly servers: readonly string[];
	readonly tokens: IdentityTokens;
	/**
	 * The secret with which balancers encrypt private keys, in base64. It exists only in a cluster created by
	 * `disco cluster init -balancers`, and is never stored in plaintext in the replicated state.
	 */
	readonly routesKey?: string;
	/** Absent in the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
	/** The CA's signing key. Present only on servers, because they sign certificates. */
	readonly authorityKey?: CaKey;
	/**
	 * The stage that a cluster that started without security has reached in being secured. Absent in a cluster that was
	 * secure from the start.
	 */
	readonly stage?: ClusterStage;
	/**
	 * Identifies the backup restore that created the agent's cluster (see protocol/api/incarnation.ts). Absent if the
	 * cluster was never restored.
	 */
	readonly incarnation?: number;
	/**
	 * Newer incarnations that this agent must never switch to, because they are copies that have run alongside its own.
	 */
	readonly copies?: readonly number[];
	/** Present only on the first server, until it has created the cluster. */
	readonly founding?: Founding;
}

/**
 * The programs that get their own token on each machine: disco-registrator, disco-template and, if there is a
 * `routesKey`, the balancer.
 */
export const tools = ["registrator", "template", "balancer"] as const;
export type Tool = (typeof tools)[number];

export function toolName(tool: Tool): string {
	return tool === "balancer" ? "the balancer" : `disco-${tool}`;
}

/** An agent's ACL tokens. The tools' tokens are absent if an older version admitted the agent. */
export interface IdentityTokens extends Readonly<Partial<Record<Tool, string>>> {
	readonly agent: string;
	readonly dns: string;
	/**
	 * Replicates policies, roles and tokens from the primary datacenter. Present only on servers of secondary
	 * datacenters.
	 */
	readonly replication?: string;
}

/**
 * The first datacenter of a cluster. Its CA signs the CAs of the other datacenters, which replicate its policies, roles
 * and tokens.
 */
export interface PrimaryDatacenter {
	readonly datacenter: string;
	/** The WAN gossip addresses of some of its servers. Empty on client agents. */
	readonly join: readonly string[];
	/** The RPC addresses (`host:port`) of some of its servers. Empty on client agents. */
	readonly servers: readonly string[];
}

/** The data that the first server needs to initialize a new cluster's replicated state. */
export interface Founding {
	/** Empty in secondary datacenters, which replicate their tokens from the primary. */
	readonly managementToken: string;
	/**
	 * Set until a snapshot has been fully restored (`disco cluster init -restore`). The agent must not start before then.
	 */
	readonly isRestoring?: true;
}

/**
 * The encrypted private key that signs certificates (`sealed`), and the key that decrypts it (`sealKey`). The
 * replicated state holds only the encrypted key. A server stores that here as well, because it must be able to renew
 * its own certificate when no other server responds.
 */
export interface CaKey {
	readonly sealed: string;
	readonly sealKey: string;
	/**
	 * The signer's certificate and chain. They may be absent until the first CA rotation, in which case the last of
	 * `Identity.authorities` is the signer.
	 */
	readonly certificate?: string;
	readonly chain?: readonly string[];
	/** See `Signer.sealedValueKeys`. */
	readonly sealedValueKeys?: string;
}

const fileModes = { mode: 0o600 };

export function identityPath(dataDir: string): string {
	return join(dataDir, "cluster", "identity.json");
}

/** Returns the path of the file that contains a tool's token. */
export function toolTokenPath(dataDir: string, tool: Tool): string {
	return join(dataDir, "cluster", `${tool}.token`);
}

/** Returns the path of the file that contains `Identity.routesKey`, for a balancer's `-key-file` option. */
export function routesKeyPath(dataDir: string): string {
	return join(dataDir, "cluster", "routes.key");
}

/** Reads an agent's identity, or returns undefined if the data directory has none. Fails with `IDENTITY_INVALID`. */
export function readIdentity(dataDir: string): Identity | undefined {
	const path = identityPath(dataDir);
	let text: string;
	try {
		text = readFileSync(path, "utf8");
	} catch (error) {
		if (errorCode(error) === "ENOENT" || errorCode(error) === "ENOTDIR") return undefined;
		throw invalidIdentityError(path, `it cannot be read: ${errorMessage(error)}`, error);
	}

	return parseIdentity(path, text);
}

/** Parses the content of an identity file. `path` is used in error messages. Fails with `IDENTITY_INVALID`. */
export function parseIdentity(path: string, text: string): Identity {
	let identity: Partial<Identity>;
	try {
		identity = JSON.parse(text) as Partial<Identity>;
	} catch (error) {
		throw invalidIdentityError(path, "it is damaged; remove it, and join the cluster again with a new token", error);
	}

	if (identity.format !== 1)
		throw invalidIdentityError(path, "a newer version of disco wrote it; use that version with this data directory");
	return identity as Identity;
}

/** Writes a new identity and the tools' secret files, all readable only by the agent's user. */
export async function writeIdentity(dataDir: string, identity: Identity): Promise<void> {
	makeDirs(join(dataDir, "cluster"), 0o700);

	const secrets = new Map(tools.map((tool) => [toolTokenPath(dataDir, tool), identity.tokens[tool]]));
	secrets.set(routesKeyPath(dataDir), identity.routesKey);
	for (const [path, secret] of secrets) {
		if (secret === undefined) await rm(path, { force: true });
		else await writeFileAtomic(path, `${secret}\n`, fileModes);
	}

	// Write the identity last. Its presence marks the setup as complete, so an interrupted command starts over and writes
	// all files again.
	await writeIdentityFile(dataDir, identity);
}

function writeIdentityFile(dataDir: string, identity: Identity): Promise<void> {
	return writeFileAtomic(identityPath(dataDir), `${JSON.stringify(identity, undefined, "\t")}\n`, fileModes);
}

const updateQueue = new InOrder();

/**
 * Updates the stored identity. Several parts of an agent can do this at any time, so updates are serialized and
 * `change` receives the current content. Returns the new identity, or undefined if the data directory has none.
 */
export function changeIdentity(
	dataDir: string,
	change: (identity: Identity) => Identity,
): Promise<Identity | undefined> {
	return updateQueue.run(async () => {
		const identity = readIdentity(dataDir);
		if (identity === undefined) return undefined;

		const changed = change(identity);
		if (changed.routesKey !== undefined && changed.routesKey !== identity.routesKey)
			await writeFileAtomic(routesKeyPath(dataDir), `${changed.routesKey}\n`, fileModes);
		if (changed !== identity) await writeIdentityFile(dataDir, changed);
		return changed;
	});
}

function invalidIdentityError(path: string, reason: string, cause: unknown = undefined): DiscoError {
	return new DiscoError("IDENTITY_INVALID", `${path}: ${reason}`, { cause });
}
