import { X509Certificate } from "node:crypto";
import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { notSecureClusterText } from "../../../protocol/api/matched-texts.ts";
import type {
	AclEndpoints,
	EnrollmentEndpoints,
	Leadership,
	Server,
	ServerPool,
	WriteOptions,
} from "../../endpoints/index.ts";
import type { AdmissionRecord, AgentKind, EnrollmentChange, EnrollmentRecord } from "../../state/index.ts";
import {
	type Admission,
	type CertifiedAgent,
	caId,
	datacenterEntry,
	parseDatacenterEntry,
	provenAddresses,
	routesKeyId,
	type Signer,
	type SignerAccess,
	signAgentCertificate,
	signDatacenterCertificate,
	toCaKey,
	unlockSealKey,
	unsealRoutesKey,
} from "../identity/index.ts";
import { deleteTokens } from "./agent-acl-tokens.ts";
import { type AdmissionSettings, admitConsul, requireAgentCapacity } from "./consul-clients.ts";
import { createTokens, type DatacenterLinks, datacenterAdmission, tokensAndPrimary } from "./datacenter.ts";
import { createFollowers } from "./follow.ts";
import { authorizeJoin, hashPublicKey } from "./join-permission.ts";
import { joinTokenEndpoints } from "./join-tokens.ts";
import { followPrimary } from "./primary.ts";
import { findExpiredAgents, removeAgent, unknownAgentError } from "./remove-agent.ts";
import { caRotation } from "./rotation.ts";
import { replaceRoutesKey, runsBalancer } from "./routes-key.ts";
import { type PoolAgent, stageEndpoints } from "./stages.ts";

/** The information that a server of a secure cluster needs in addition to the replicated state. */
export interface EnrollmentSettings extends AdmissionSettings {
	/** Returns all agents known to gossip, except those that have left. */
	readonly agents: () => readonly PoolAgent[];
	/** Returns the names of agents that do not have the gossip key. */
	readonly agentsWithoutGossipKey: () => Promise<ReadonlySet<string>>;
	/**
	 * Adds a new key to this server's gossip keyring. Returns a reference, which identifies the key without revealing it.
	 */
	readonly createGossipKey: () => Promise<Uint8Array>;
	/** Returns this server's gossip key with the given reference. */
	readonly gossipKeyWithReference: (reference: Uint8Array) => Uint8Array | undefined;
	readonly datacenterLinks: DatacenterLinks;
	/** Returns the signer in this server's identity file, which may be newer than the one in its state. */
	readonly storedSigner?: () => Signer | undefined;
	/** The secret with which balancers encrypt private keys (`Identity.routesKey`). */
	readonly routesKey?: string | undefined;
	/** Identifies the backup restore that this server's data descends from (`Identity.incarnation`). */
	readonly incarnation?: number | undefined;
}

/**
 * The version of the data format that introduced the `forget` command, which deletes agent records. All servers must
 * support it before it is used.
 */
const forgetCommandFormat = 4;
/** Options for writes that the leader initiates itself. */
const localWrite: WriteOptions = { datacenter: "", token: "" };

interface Dependencies {
	readonly settings: EnrollmentSettings | undefined;
	readonly acl: AclEndpoints | undefined;
	readonly pool: ServerPool | undefined;
	readonly datacenter: string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	readonly leadership: Leadership | undefined;
}

type AdmissionApplicant = Parameters<EnrollmentEndpoints["admit"]>[0];

/** Returns the endpoints that admit agents to a secure cluster, and remove them. */
export function enrollmentEndpoints(server: Server, deps: Dependencies): EnrollmentEndpoints {
	const { datacenter, clock, logger, leadership } = deps;
	const followers = createFollowers(server, { clock, leadership });
	const loadCluster = (options: WriteOptions) => requireSecureCluster(server, deps, options);
	const signerAccess = () => deps.settings?.signerAccess() ?? { nodeId: "", privateKey: "", sealKey: "" };
	const rotation = caRotation(server, {
		...deps,
		followers,
		signerAccess,
		removeAgent: (node) => removeNode(server, deps, node),
	});

	followPrimary(server, { ...deps, followers, signerAccess, primary: () => deps.settings?.datacenterLinks.primary() });

	return {
		...joinTokenEndpoints(server, { loadCluster, datacenter, clock }),

		async agents(options) {
			await loadCluster(options);
			return server.store.enrollment.admissions();
		},
		admit: (applicant, options) => admit(server, { ...deps, rotation }, applicant, options),

		async admitConsul(agent, options) {
			const { settings, acl, record } = await loadCluster(options);
			return admitConsul(server, { ...deps, settings, acl, record }, agent, options);
		},
		follow: followers.follow,
		...stageEndpoints(server, { loadCluster, followers, pool: deps.pool, leadership, clock, logger }),

		async authority(options) {
			return rotation.status((await loadCluster(options)).record);
		},

		async rotateAuthority(isUrgent, options) {
			await rotation.begin((await loadCluster(options)).record, isUrgent);
			return rotation.status((await loadCluster(options)).record);
		},

		async replaceRoutesKey(key, options) {
			await replaceRoutesKey(key, server, (await loadCluster(options)).record, followers);
			logger.info("replaced the balancers' secret");
		},

		async remove(node, options) {
			await loadCluster(options);
			await removeNode(server, deps, node);
			logger.info("removed an agent", { node });
		},

		...gossipKeyEndpoints(server, deps),
	};
}

/** Marks an agent as removed and deletes its tokens. Fails with the same errors as the `remove` endpoint. */
async function removeNode(server: Server, deps: Dependencies, node: string): Promise<void> {
	await removeAgent(node, {
		admissions: server.store.enrollment.admissions(),
		pool: deps.pool,
		markRemoved: (found) =>
			server.write(localWrite, enrollmentCommand({ kind: "update", admission: { ...found, isRemoved: true } })),
	});
	for (const each of server.store.enrollment.admissions())
		if (each.node === node && each.isRemoved && deps.acl !== undefined) await deleteTokens(deps.acl, each.accessorIds);
}

/**
 * Returns the cluster's enrollment state. Fails if the cluster was not created by `disco cluster init`, or if this
 * server is not the leader.
 */
async function requireSecureCluster(server: Server, deps: Dependencies, options: WriteOptions) {
	await server.admit(options);
	const { settings, acl } = deps;
	const record = server.store.enrollment.get().value;
	if (settings === undefined || acl === undefined || record === undefined)
		throw new DiscoError(
			"MEMBERSHIP_OFF",
			`${notSecureClusterText}; add agents with -retry-join, and see docs/reference/security.md#secure-clusters`,
		);
	return { settings, acl, record };
}

/** Deletes the records and tokens of agents that can never rejoin. */
async function deleteExpiredAgents(
	server: Server,
	deps: Dependencies,
	acl: AclEndpoints,
	options: WriteOptions,
): Promise<void> {
	const expired = findExpiredAgents(server.store.enrollment.admissions(), deps.clock.nowMs());
	if (expired.length === 0) return;
	const dataFormat = deps.pool?.dataFormat?.() ?? forgetCommandFormat;
	if (dataFormat < forgetCommandFormat) return;

	for (const { accessorIds } of expired) await deleteTokens(acl, accessorIds);
	await server.write(options, enrollmentCommand({ kind: "forget", nodeIds: expired.map(({ nodeId }) => nodeId) }));
}

/** Admits a new agent, or renews the certificate of one that was admitted before. */
async function admit(
	server: Server,
	deps: Dependencies & { readonly rotation: ReturnType<typeof caRotation> },
	applicant: AdmissionApplicant,
	options: WriteOptions,
): Promise<Admission> {
	const { datacenter, rotation, clock, logger } = deps;
	const { settings, acl, record } = await requireSecureCluster(server, deps, options);

	// A new agent authenticates with a join token, and a renewing agent with its own ACL token.
	const isRenewal = applicant.agentToken !== "";
	if (!isRenewal) await deleteExpiredAgents(server, deps, acl, options);
	const consumedToken = await authorizeJoin(applicant, { table: server.store.enrollment, acl, nowMs: clock.nowMs() });
	if (consumedToken !== undefined) requireAgentCapacity(server);

	const previous = server.store.enrollment.admission(applicant.nodeId);
	const kind = consumedToken?.kind ?? previous?.kind ?? "client";
	const access = settings.signerAccess();
	const addresses = provenAddresses(applicant, unlockSealKey(record.signer, access));

	// The routes key is the secret with which balancers encrypt private keys. Prefer the one from the last rotation, and
	// fall back to the one in this server's identity file.
	const routesKey = unsealRoutesKey(record.routesKey, access) ?? settings.routesKey;
	const hasRotatedRoutesKey = routesKey !== undefined && routesKeyId(routesKey) === record.routesKey?.id;

	// Look up the join token by its ID, because `consumedToken` is undefined if the agent is retrying. The lookup finds
	// nothing if the token has since been revoked.
	const presentedToken = server.store.enrollment.token(applicant.tokenId);
	const hasBalancer = routesKey !== undefined && presentedToken !== undefined && !presentedToken.noBalancer;
	const tokens = isRenewal ? undefined : await createTokens(acl, applicant.node, { kind, datacenter, hasBalancer });
	const previousAccessorIds = previous?.accessorIds ?? [];

	const nowMs = clock.nowMs();
	const certificate = issueCertificate(record, { ...applicant, kind, datacenter, nowMs, addresses }, access);
	const admission = buildAdmissionRecord(applicant, {
		kind,
		certificate,
		signerCertificate: record.signer.certificate,
		tokenId: consumedToken?.id ?? previous?.tokenId ?? "",
		admittedMs: previous?.admittedMs ?? nowMs,
		accessorIds: tokens?.accessorIds ?? previousAccessorIds,
	});

	const change = { kind: "admit", admission, usedToken: consumedToken?.id ?? "" } as const;
	if (!(await server.write(options, enrollmentCommand(change)))) {
		await deleteTokens(acl, admission.accessorIds);
		throw joinRefusedError("another agent used the join token or the name at the same time; try again");
	}

	if (!isRenewal) await deleteTokens(acl, previousAccessorIds);
	if (!isRenewal && kind === "server") await rotation.shareSealKeys(admission, record.signer);
	logger.info(isRenewal ? "renewed an agent's certificate" : "admitted an agent", {
		node: applicant.node,
		kind,
	});

	const { domain, authorities } = record;
	const commonFields = { domain, authorities, certificate, gossipKey: await settings.gossipKey() };
	if (kind === "datacenter") {
		const primary = { datacenter, ...settings.datacenterLinks.wanAddresses() };
		return { ...commonFields, ...datacenterAdmission(applicant.node, primary, tokens) };
	}

	// An agent with a balancer receives the routes key when it joins, and with each renewal once the key has been
	// rotated.
	const receivesRoutesKey = (hasBalancer && !isRenewal) || (hasRotatedRoutesKey && runsBalancer(admission, server));
	const receivesCaKey = kind === "server" && !isRenewal;

	return {
		...commonFields,
		kind,
		datacenter,
		join: settings.joinAddresses(),
		servers: settings.servers(),
		...tokensAndPrimary(kind, settings.datacenterLinks, tokens),
		...(record.stage === undefined ? {} : { stage: record.stage }),
		...(settings.incarnation === undefined ? {} : { incarnation: settings.incarnation }),
		...(receivesRoutesKey ? { routesKey } : {}),
		...(receivesCaKey ? { authorityKey: toCaKey(record.signer, access) } : {}),
	};
}

/** Builds the record that the cluster stores about an agent that has just been issued a certificate. */
function buildAdmissionRecord(
	{ nodeId, node, publicKey }: AdmissionApplicant,
	details: Pick<AdmissionRecord, "kind" | "tokenId" | "admittedMs" | "accessorIds"> & {
		readonly certificate: string;
		readonly signerCertificate: string;
	},
): AdmissionRecord {
	const { kind, tokenId, admittedMs, accessorIds, certificate, signerCertificate } = details;
	return {
		nodeId,
		node,
		kind,
		keyHash: hashPublicKey(publicKey),
		tokenId,
		admittedMs,
		expiresMs: Date.parse(new X509Certificate(certificate).validTo),
		signerId: caId(signerCertificate),
		// A server's public key is stored so that the key of a future CA can be encrypted for it.
		...(kind === "server" ? { publicKey } : {}),
		accessorIds,
		isRemoved: false,
	};
}

function gossipKeyEndpoints(
	server: Server,
	deps: Dependencies,
): Pick<EnrollmentEndpoints, "createGossipKey" | "gossipKey"> {
	return {
		async createGossipKey(options) {
			const { settings } = await requireSecureCluster(server, deps, options);
			const primary = settings.datacenterLinks.primary();
			// All datacenters share one key, so it is created in the primary, from which the others can fetch it.
			if (primary !== undefined)
				return primary.enrollment().createGossipKey({ ...options, datacenter: primary.datacenter.datacenter });
			return Buffer.from(await settings.createGossipKey()).toString("base64");
		},

		async gossipKey(node, reference, options) {
			const { settings } = await requireSecureCluster(server, deps, options);
			// Serve the key only for the name of an admitted agent. The guard has checked write permission on the node, but a
			// token that may write every node passes that check for any name.
			if (!server.store.enrollment.isNameTaken(node, "")) throw unknownAgentError(node);

			const key = settings.gossipKeyWithReference(Buffer.from(reference, "base64"));
			if (key !== undefined) return Buffer.from(key).toString("base64");

			const primary = settings.datacenterLinks.primary();
			if (primary === undefined)
				throw new DiscoError("GOSSIP_KEY_UNKNOWN", "the leader does not have this gossip key; replace the key again");
			// The key may have been created in the primary datacenter, so request it there. The primary lists this datacenter
			// among its agents as `*.DATACENTER`.
			const primaryOptions = { datacenter: primary.datacenter.datacenter, token: primary.token };
			return primary.enrollment().gossipKey(datacenterEntry(deps.datacenter), reference, primaryOptions);
		},
	};
}

/** Issues the certificate for an agent, or for a datacenter's CA. */
function issueCertificate(
	record: EnrollmentRecord,
	agent: Omit<CertifiedAgent, "kind"> & { readonly kind: AgentKind },
	access: SignerAccess,
): string {
	const { kind, node, nodeId: id, publicKey, nowMs } = agent;
	if (kind !== "datacenter") return signAgentCertificate(record, { ...agent, kind }, access);
	return signDatacenterCertificate(record, { datacenter: parseDatacenterEntry(node), id, publicKey, nowMs }, access);
}

function enrollmentCommand(change: EnrollmentChange) {
	return { kind: "enrollment", change } as const;
}

function joinRefusedError(reason: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", reason);
}
