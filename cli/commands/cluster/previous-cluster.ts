import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import {
	caId,
	type Identity,
	parseIdentity,
	type Signer,
	signerAccess,
	signerFromIdentity,
	toCaKey,
	unlockSealKey,
	unlockValueKeys,
	unsealRoutesKey,
} from "../../../agent/enrollment/identity/index.ts";
import {
	openSecretValue,
	reachableServers,
	readSnapshotContent,
	type SnapshotContent,
	savedServers,
} from "../../../agent/runtime/index.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import { nodeClock, nodeNetwork } from "../../../lib/node/index.ts";
import { listWithMore } from "../../../lib/text/lists.ts";

/**
 * The keys and settings of a lost cluster, which `disco cluster init -restore-identity` reads from the identity file of
 * one of its servers.
 */
export interface PreviousCluster
	extends Pick<
		Identity,
		"authorities" | "gossipKey" | "datacenter" | "domain" | "join" | "servers" | "routesKey" | "incarnation"
	> {
	readonly signer: Signer & { readonly sealKey: string };
}

/** The maximum number of agents of the previous cluster that the new server tries to reach by gossip. */
const joinMax = 20;

/** Reads a snapshot. Fails with `FILE_UNREADABLE`, `SNAPSHOT_INVALID` or `SNAPSHOT_TOO_LARGE`. */
export async function readBackup(file: string): Promise<SnapshotContent> {
	const stream = createReadStream(file);
	try {
		return await readSnapshotContent(stream);
	} catch (error) {
		if (stream.errored === null) throw error;
		throw new DiscoError("FILE_UNREADABLE", `snapshot ${file} cannot be read: ${describeFileError(stream.errored)}`);
	}
}

/**
 * Reads the identity of a server of the previous cluster from `file`, or else from the backup's own archive. Returns
 * undefined if there is none, or if `file` is `none`. Fails with `IDENTITY_INVALID` if the identity is unusable or
 * belongs to another cluster.
 */
export async function readPreviousCluster(
	file: string | undefined,
	snapshot: SnapshotContent,
): Promise<PreviousCluster | undefined> {
	if (file === "none") return undefined;
	if (file === undefined) {
		const { identity } = snapshot;
		return identity === undefined ? undefined : parsePreviousCluster("the backup's identity", identity, snapshot);
	}

	const text = await readFile(file, "utf8").catch((error: unknown) => {
		throw new DiscoError("FILE_UNREADABLE", `${file} cannot be read: ${describeFileError(error)}`);
	});
	return parsePreviousCluster(file, text, snapshot);
}

function parsePreviousCluster(file: string, text: string, snapshot: SnapshotContent): PreviousCluster {
	const { records } = snapshot;
	const identity = parseIdentity(file, text);

	const access = signerAccess(identity);
	const fileSigner = signerFromIdentity(identity);
	if (fileSigner === undefined)
		throw new DiscoError(
			"IDENTITY_INVALID",
			`${file} belongs to a client; use a server's file, which contains the CA key`,
		);

	const membership = findEnrollmentRecord(snapshot);
	const trustedCaIds = new Set(identity.authorities.map(caId));
	if (!belongsToCluster(identity.nodeId, trustedCaIds, snapshot))
		throw new DiscoError(
			"IDENTITY_INVALID",
			`${file} does not belong to the cluster of this snapshot; copy the file from one of that cluster's servers`,
		);

	// The CA may have been rotated between the writing of the two files. Use the snapshot's CA if the identity file can
	// decrypt its key, and otherwise the identity file's CA.
	const signer =
		membership?.signer !== undefined && canUnseal(membership.signer, access) ? membership.signer : fileSigner;
	const { sealKey } = toCaKey(signer, access);

	const { datacenter, domain, gossipKey } = identity;
	const routesKey = unsealRoutesKey(membership?.routesKey, access) ?? identity.routesKey;
	const nodeAddresses = records.flatMap(({ kind, value }) => (kind === "node" ? [value.address] : []));

	return {
		datacenter,
		domain,
		gossipKey,
		...(routesKey === undefined ? {} : { routesKey }),
		signer: { ...signer, sealKey },
		authorities: signer === fileSigner ? identity.authorities : (membership?.authorities ?? identity.authorities),
		join: [...new Set([...identity.join, ...nodeAddresses])].slice(0, joinMax),
		servers: [...new Set([...savedServers(snapshot).map(({ Address }) => Address), ...identity.servers])],
		// Agents follow the servers with the highest incarnation, so each restore must use a higher number than the last.
		incarnation: Math.max(Math.floor(nodeClock.nowMs()), (identity.incarnation ?? 0) + 1),
	};
}

/** Names the snapshot's secret keys that a cluster with the keys of `previous` could not decrypt, if there are any. */
export function describeLostSecrets({ records }: SnapshotContent, { signer }: PreviousCluster): string | undefined {
	const keys = unlockValueKeys({ ...signer, sealKeys: {} }, { nodeId: "", privateKey: "", sealKey: signer.sealKey });
	const lost = records.flatMap(({ kind, value }) =>
		kind === "kv" && value.secret && openSecretValue(value.value, keys) === undefined ? [value.key] : [],
	);
	if (lost.length === 0) return undefined;
	return `the identity file cannot decrypt the secrets ${listWithMore(lost, 5)}; copy it again from one of the cluster's servers`;
}

/** Returns the snapshot's record of the cluster's CAs and keys, which only a secure cluster has. */
function findEnrollmentRecord({ records }: SnapshotContent) {
	const record = records.find(({ kind }) => kind === "membership");
	return record?.kind === "membership" ? record.value : undefined;
}

/** Returns whether the snapshot lists this server, or has one of the CAs that the server trusts. */
function belongsToCluster(nodeId: string, trustedCaIds: ReadonlySet<string>, snapshot: SnapshotContent): boolean {
	const isAdmitted = snapshot.records.some(({ kind, value }) => kind === "admission" && value.nodeId === nodeId);
	if (isAdmitted) return true;

	const snapshotCas = findEnrollmentRecord(snapshot)?.authorities ?? [];
	return snapshotCas.some((each) => trustedCaIds.has(caId(each)));
}

/**
 * Fails with `SERVERS_ALIVE` if a server of the previous cluster can be reached, because its agents would then see two
 * clusters.
 */
export async function requireLostServers({ servers }: PreviousCluster): Promise<void> {
	const [first] = await reachableServers(servers, nodeNetwork);
	if (first === undefined) return;
	throw new DiscoError(
		"SERVERS_ALIVE",
		`the server at ${first} can be reached, so the cluster of this snapshot is still running. To test the backup, run disco snapshot verify FILE, or use -restore-identity=none. To replace the cluster, stop its servers first. If another program is listening there, use -force`,
	);
}

/** Returns whether `access` can decrypt the CA's private key. */
function canUnseal(signer: Signer, access: Parameters<typeof unlockSealKey>[1]): boolean {
	try {
		return unlockSealKey(signer, access) !== "";
	} catch (error) {
		if (errorCode(error) === "SEAL_BROKEN") return false;
		throw error;
	}
}

/** Fails with `ARGUMENT_INVALID` if a client that is going to rejoin has the same name as the new server. */
export function requireUnusedNodeName(node: string, { records }: SnapshotContent): void {
	const isTaken = records.some(
		({ kind, value }) => kind === "admission" && value.node === node && value.kind !== "server" && !value.isRemoved,
	);
	if (isTaken)
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`a client in the snapshot has the name "${node}"; choose another name with -node`,
		);
}
