import { X509Certificate } from "node:crypto";
import type { Clock, Random } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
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
	authorityId,
	authorityKeyOf,
	type CertifiedAgent,
	certificateOf,
	datacenterCertificateOf,
	datacenterEntry,
	datacenterOfEntry,
	provenAddresses,
	routesKeyId,
	type SignerAccess,
	sealKeyOf,
	unsealRoutesKey,
} from "../identity/index.ts";
import { deleteTokens } from "./agent-acl-tokens.ts";
import { type AdmissionSettings, admitConsul, requireRoom } from "./consul-clients.ts";
import { createTokens, datacenterAdmission, type EnrollmentElsewhere, primaryAdmission } from "./datacenter.ts";
import { createFollowers } from "./follow.ts";
import { hashOfKey, permitJoin } from "./join-permission.ts";
import { joinTokenEndpoints } from "./join-tokens.ts";
import { followPrimary } from "./primary.ts";
import { agentUnknown, goneAgents, removeAgent } from "./remove-agent.ts";
import { authorityRotation } from "./rotation.ts";
import { replaceRoutesKey, runsBalancer } from "./routes-key.ts";
import { type PoolAgent, stageEndpoints } from "./stages.ts";

/** What a server of such a cluster knows besides the state. */
export interface EnrollmentSettings extends AdmissionSettings {
	/** Returns all agents that gossip knows, except those that have left. */
	readonly agents: () => readonly PoolAgent[];
	/** Returns the names of agents that do not have the gossip key. */
	readonly withoutKey: () => Promise<ReadonlySet<string>>;
	/** Adds a new key to this server's gossip keys, and returns its reference. */
	readonly createGossipKey: () => Promise<Uint8Array>;
	/** Returns the key of this server with a reference. */
	readonly gossipKeyWithReference: (reference: Uint8Array) => Uint8Array | undefined;
	readonly elsewhere: EnrollmentElsewhere;
	/** See `Identity.routesKey`. */
	readonly routesKey?: string | undefined;
	/** See `Identity.incarnation`. */
	readonly incarnation?: number | undefined;
}

/** The data format with the command that deletes the records of agents. */
const forgettingFormat = 4;
/** Options of writes that the leader makes by itself. */
const own: WriteOptions = { datacenter: "", token: "" };

interface Parts {
	readonly settings: EnrollmentSettings | undefined;
	readonly acl: AclEndpoints | undefined;
	readonly pool: ServerPool | undefined;
	readonly datacenter: string;
	readonly clock: Clock;
	readonly random: Random;
	readonly logger: Logger;
	readonly leadership: Leadership | undefined;
}

/** Returns the endpoints that admit agents to a secure cluster, and remove them. */
export function enrollmentEndpoints(server: Server, parts: Parts): EnrollmentEndpoints {
	const { datacenter, clock, logger, leadership } = parts;
	const followers = createFollowers(server, { clock, leadership });
	const open = (options: WriteOptions) => openCluster(server, parts, options);
	const rotation = authorityRotation(server, {
		...parts,
		followers,
		signerAccess: () => parts.settings?.signerAccess() ?? { nodeId: "", privateKey: "", sealKey: "" },
		removeAgent: (node) => removeNode(server, parts, node),
	});

	followPrimary(server, { ...parts, followers, primary: () => parts.settings?.elsewhere.primary() });

	return {
		...joinTokenEndpoints(server, { open, datacenter, clock }),
		async agents(options) {
			await open(options);
			return server.store.enrollment.admissions();
		},
		admit: (applicant, options) => admit(server, { ...parts, rotation }, applicant, options),
		async admitConsul(agent, options) {
			const { settings, acl, record } = await open(options);
			return admitConsul(server, { ...parts, settings, acl, record }, agent, options);
		},
		follow: followers.follow,
		...stageEndpoints(server, { open, followers, pool: parts.pool, leadership, clock, logger }),
		async authority(options) {
			return rotation.status((await open(options)).record);
		},
		async rotateAuthority(isUrgent, options) {
			await rotation.begin((await open(options)).record, isUrgent);
			return rotation.status((await open(options)).record);
		},
		async replaceRoutesKey(key, options) {
			await replaceRoutesKey(key, server, (await open(options)).record, followers);
			logger.info("replaced the secret of the balancers");
		},
		async remove(node, options) {
			await open(options);
			await removeNode(server, parts, node);
			logger.info("removed an agent", { node });
		},
		...gossipKeyEndpoints(server, parts),
	};
}

/** Fails as `remove` does. */
async function removeNode(server: Server, parts: Parts, node: string): Promise<void> {
	await removeAgent(node, {
		admissions: server.store.enrollment.admissions(),
		pool: parts.pool,
		markRemoved: (found) => server.write(own, enrollment({ kind: "update", admission: { ...found, isRemoved: true } })),
	});
	for (const each of server.store.enrollment.admissions())
		if (each.node === node && each.isRemoved && parts.acl !== undefined)
			await deleteTokens(parts.acl, each.accessorIds);
}

/** Fails if this cluster has no authority, or if this server does not lead. */
async function openCluster(server: Server, parts: Parts, options: WriteOptions) {
	await server.admit(options);
	const { settings, acl } = parts;
	const record = server.store.enrollment.get().value;
	if (settings === undefined || acl === undefined || record === undefined)
		throw new DiscoError(
			"MEMBERSHIP_OFF",
			"this cluster was not created with disco cluster init; add agents with -retry-join, and see docs/operate/secure-a-cluster.md",
		);
	return { settings, acl, record };
}

/** Deletes the records of agents that cannot return. */
async function forgetGone(server: Server, parts: Parts, acl: AclEndpoints, options: WriteOptions): Promise<void> {
	const gone = goneAgents(server.store.enrollment.admissions(), parts.clock.nowMs());
	if (gone.length === 0 || (parts.pool?.dataFormat?.() ?? forgettingFormat) < forgettingFormat) return;
	for (const { accessorIds } of gone) await deleteTokens(acl, accessorIds);
	await server.write(options, enrollment({ kind: "forget", nodeIds: gone.map(({ nodeId }) => nodeId) }));
}

/** Admits a new agent, or renews the certificate of one that was admitted before. */
async function admit(
	server: Server,
	parts: Parts & { readonly rotation: ReturnType<typeof authorityRotation> },
	applicant: Parameters<EnrollmentEndpoints["admit"]>[0],
	options: WriteOptions,
): Promise<Admission> {
	const { datacenter, rotation, clock, logger } = parts;
	const { settings, acl, record } = await openCluster(server, parts, options);
	if (applicant.agentToken === "") await forgetGone(server, parts, acl, options);
	const used = await permitJoin(applicant, { table: server.store.enrollment, acl, nowMs: clock.nowMs() });
	if (used !== undefined) requireRoom(server);
	const former = server.store.enrollment.admission(applicant.nodeId);
	const kind = used?.kind ?? former?.kind ?? "client";
	const isRenewal = applicant.agentToken !== "";
	const access = settings.signerAccess();
	const addresses = provenAddresses(applicant, sealKeyOf(record.signer, access));
	const routesKey = unsealRoutesKey(record.routesKey, access) ?? settings.routesKey;
	const isRotated = routesKey !== undefined && routesKeyId(routesKey) === record.routesKey?.id;
	// `used` is undefined for an agent that asks again, and the token may have been revoked meanwhile.
	const shown = server.store.enrollment.token(applicant.tokenId);
	const hasBalancer = routesKey !== undefined && shown !== undefined && !shown.noBalancer;
	const tokens = isRenewal ? undefined : await createTokens(acl, applicant.node, { kind, datacenter, hasBalancer });
	const old = former?.accessorIds ?? [];
	const nowMs = clock.nowMs();
	const certificate = signed(record, { ...applicant, kind, datacenter, nowMs, addresses }, access);
	const admission: AdmissionRecord = {
		nodeId: applicant.nodeId,
		node: applicant.node,
		kind,
		keyHash: hashOfKey(applicant.publicKey),
		tokenId: used?.id ?? former?.tokenId ?? "",
		admittedMs: former?.admittedMs ?? nowMs,
		expiresMs: Date.parse(new X509Certificate(certificate).validTo),
		signerId: authorityId(record.signer.certificate),
		...(kind === "server" ? { publicKey: applicant.publicKey } : {}),
		accessorIds: tokens?.accessorIds ?? old,
		isRemoved: false,
	};
	const change = { kind: "admit", admission, usedToken: used?.id ?? "" } as const;
	if (!(await server.write(options, enrollment(change)))) {
		await deleteTokens(acl, admission.accessorIds);
		throw refused("another agent used the join token or the name at the same moment; try again");
	}
	if (!isRenewal) await deleteTokens(acl, old);
	if (!isRenewal && kind === "server") await rotation.share(admission, record.signer);
	logger.info(isRenewal ? "renewed the certificate of an agent" : "admitted an agent", {
		node: applicant.node,
		kind,
	});
	const { domain, authorities } = record;
	const shared = { domain, authorities, certificate, gossipKey: await settings.gossipKey() };
	if (kind === "datacenter") {
		const primary = { datacenter, ...settings.elsewhere.own() };
		return { ...shared, ...datacenterAdmission(applicant.node, primary, tokens) };
	}
	return {
		...shared,
		kind,
		datacenter,
		join: settings.joinAddresses(),
		servers: settings.servers(),
		...primaryAdmission(kind, settings.elsewhere, tokens),
		...(record.stage === undefined ? {} : { stage: record.stage }),
		...(settings.incarnation === undefined ? {} : { incarnation: settings.incarnation }),
		...((hasBalancer && !isRenewal) || (isRotated && runsBalancer(admission, server)) ? { routesKey } : {}),
		...(kind === "server" && !isRenewal ? { authorityKey: authorityKeyOf(record.signer, access) } : {}),
	};
}

function gossipKeyEndpoints(server: Server, parts: Parts): Pick<EnrollmentEndpoints, "createGossipKey" | "gossipKey"> {
	return {
		async createGossipKey(options) {
			const { settings } = await openCluster(server, parts, options);
			const primary = settings.elsewhere.primary();
			// All datacenters use the same key, and can fetch it from there.
			if (primary !== undefined)
				return primary.enrollment().createGossipKey({ ...options, datacenter: primary.datacenter.datacenter });
			return Buffer.from(await settings.createGossipKey()).toString("base64");
		},
		async gossipKey(node, reference, options) {
			const { settings } = await openCluster(server, parts, options);
			// A token that may write every node does not make a program an agent.
			if (!server.store.enrollment.isNameTaken(node, "")) throw agentUnknown(node);
			const key = settings.gossipKeyWithReference(Buffer.from(reference, "base64"));
			if (key !== undefined) return Buffer.from(key).toString("base64");
			const primary = settings.elsewhere.primary();
			if (primary === undefined)
				throw new DiscoError("GOSSIP_KEY_UNKNOWN", "the leader does not have this gossip key; replace the key again");
			// The key may have been created in the primary datacenter, which knows this one by its entry.
			const there = { datacenter: primary.datacenter.datacenter, token: primary.token };
			return primary.enrollment().gossipKey(datacenterEntry(parts.datacenter), reference, there);
		},
	};
}

/** Returns the certificate of an agent, or that of a datacenter's authority. */
function signed(
	record: EnrollmentRecord,
	agent: Omit<CertifiedAgent, "kind"> & { readonly kind: AgentKind },
	access: SignerAccess,
): string {
	const { kind, node, nodeId: id, publicKey, nowMs } = agent;
	if (kind !== "datacenter") return certificateOf(record, { ...agent, kind }, access);
	return datacenterCertificateOf(record, { datacenter: datacenterOfEntry(node), id, publicKey, nowMs }, access);
}

function enrollment(change: EnrollmentChange) {
	return { kind: "enrollment", change } as const;
}

function refused(why: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", why);
}
