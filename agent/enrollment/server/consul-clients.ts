import type { Clock, Random } from "../../../lib/env/index.ts";
import { uuid } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { AclEndpoints, ConsulAgent, Server, WriteOptions } from "../../endpoints/index.ts";
import { isIdentityName } from "../../security/policy/index.ts";
import type { AdmissionRecord, EnrollmentContent, EnrollmentRecord } from "../../state/index.ts";
import {
	type Admission,
	caId,
	invalidNodeNameMessage,
	type SignerAccess,
	signAgentCertificate,
} from "../identity/index.ts";
import { type AgentAclTokens, createAgentTokens, deleteTokens } from "./agent-acl-tokens.ts";
import { hashPublicKey } from "./join-permission.ts";

const dayMs = 86_400_000;
/** Maximum number of agents in a cluster. */
const agentsMax = 50_000;
/** Validity in days of a certificate for an agent that cannot renew it. */
const staticCertificateDays = 365;
/** Validity in days of an `auto_encrypt` certificate, as in Consul. Agents renew it themselves. */
const autoEncryptDays = 3;

/** The settings with which a server admits agents. */
export interface AdmissionSettings {
	/** Returns the credentials that decrypt the certificate signing key. */
	readonly signerAccess: () => SignerAccess;
	/** Returns the RPC addresses (`host:port`) of some servers. */
	readonly servers: () => readonly string[];
	/** Returns the gossip addresses (`host:port`) of some agents. */
	readonly joinAddresses: () => readonly string[];
	/** Returns the gossip encryption key that is in use. */
	readonly gossipKey: () => Promise<string>;
}

interface Dependencies {
	readonly settings: AdmissionSettings;
	readonly record: EnrollmentRecord;
	readonly datacenter: string;
	readonly clock: Clock;
	readonly random: Random;
}

/**
 * Admits a Consul client agent, or renews its certificate. On renewal the agent keeps its tokens, so that it can run
 * until it has the new certificate.
 */
export async function admitConsul(
	server: Server,
	deps: Dependencies & { readonly acl: AclEndpoints; readonly logger: Logger },
	{ node, publicKey }: ConsulAgent,
	options: WriteOptions,
): Promise<Admission> {
	const { settings, acl, record, datacenter, logger } = deps;
	// Node names are validated only in a cluster that was secure from the start, which has no `stage`. In a cluster that
	// is secured later, existing nodes keep their names.
	if (record.stage === undefined && !isIdentityName(node)) throw joinRefusedError(invalidNodeNameMessage(node));

	const previous = findConsulAdmission(server, node);
	const existing = await existingTokens(acl, previous);
	const tokens = existing ?? (await createAgentTokens(acl, node, datacenter));
	const accessorIds = [tokens.agent.accessorId, tokens.dns.accessorId];

	// Without a public key, no certificate is signed now: the agent requests one later through `auto_encrypt`.
	const days = publicKey === "" ? autoEncryptDays : staticCertificateDays;
	const agent = { node, publicKey, days, previous, accessorIds };
	const { certificate } = await recordAndSign(server, deps, agent, options).catch(async (error: unknown) => {
		if (existing === undefined) await deleteTokens(acl, accessorIds);
		throw error;
	});

	// If new tokens were created, delete the previous ones. One of them may remain if an operator deleted only the other.
	if (existing === undefined) await deleteTokens(acl, previous?.accessorIds ?? []);
	logger.info("admitted an agent", { node, kind: "client", program: "Consul" });

	return {
		kind: "client",
		datacenter,
		domain: record.domain,
		authorities: record.authorities,
		certificate,
		...(record.stage === undefined ? {} : { stage: record.stage }),
		gossipKey: await settings.gossipKey(),
		join: settings.joinAddresses(),
		servers: settings.servers(),
		tokens: { agent: tokens.agent.secretId, dns: tokens.dns.secretId },
	};
}

/**
 * Signs the certificate that a Consul client agent requests for itself through `auto_encrypt`. The agent authenticates
 * with a token that has write permission on its node.
 */
export async function certifyConsul(
	server: Server,
	deps: Dependencies,
	agent: ConsulAgent,
	options: WriteOptions,
): Promise<{ readonly certificate: string; readonly uri: string }> {
	const { node } = agent;
	const previous = findConsulAdmission(server, node);
	// Without an active record, any record with this name belongs to a removed agent.
	const hasRecord = server.store.enrollment.admissions().some((each) => each.node === node);
	if (previous === undefined && hasRecord)
		throw joinRefusedError(
			`this agent was removed from the cluster; to add it again, run: disco cluster token create -consul -node=${node} client`,
		);

	return recordAndSign(
		server,
		deps,
		{ ...agent, days: autoEncryptDays, previous, accessorIds: previous?.accessorIds ?? [] },
		options,
	);
}

/**
 * Returns the record of the Consul agent with this name, or undefined if the name is free. Fails if the name belongs to
 * an agent that is not a Consul agent.
 */
function findConsulAdmission({ store }: Server, node: string): AdmissionRecord | undefined {
	const found = store.enrollment.admissions().find((each) => each.node === node && !each.isRemoved);
	if (found === undefined || found.isConsul === true) return found;
	throw joinRefusedError(
		`another agent has the name "${node}"; choose a different name, or run: disco cluster remove ${node}`,
	);
}

/**
 * Records a Consul agent's admission, and signs its certificate if it has sent a public key. The record has the same
 * form as for disco agents, so that the agent can be listed and removed in the same way.
 */
async function recordAndSign(
	server: Server,
	{ settings, record, datacenter, clock, random }: Dependencies,
	agent: ConsulAgent & {
		readonly days: number;
		readonly previous: AdmissionRecord | undefined;
		readonly accessorIds: readonly string[];
	},
	options: WriteOptions,
) {
	const { node, publicKey, days, previous, accessorIds } = agent;
	if (previous === undefined) requireAgentCapacity(server);

	const keyHash = publicKey === "" ? "" : hashPublicKey(publicKey);
	const nowMs = clock.nowMs();
	const nodeId = previous?.nodeId ?? uuid(random);
	const uri = `spiffe://${clusterTrustDomain(record)}/agent/client/dc/${datacenter}/id/${encodeURIComponent(node)}`;
	const certificate =
		publicKey === ""
			? ""
			: signAgentCertificate(
					record,
					{ node, nodeId, kind: "client", datacenter, publicKey, nowMs, days, uris: [uri] },
					settings.signerAccess(),
				);

	const admission: AdmissionRecord = {
		nodeId,
		node,
		kind: "client",
		isConsul: true,
		tokenId: "",
		accessorIds,
		isRemoved: false,
		keyHash,
		admittedMs: previous?.admittedMs ?? nowMs,
		expiresMs: nowMs + days * dayMs,
		signerId: caId(record.signer.certificate),
	};

	const change = { kind: "admit", admission, usedToken: "" } as const;
	const isStored = await server.write(options, { kind: "enrollment", change });
	if (!isStored) throw joinRefusedError("another agent took the name at the same time; try again");
	return { certificate, uri };
}

/** Fails with `JOIN_REFUSED` if the cluster has reached its maximum number of agents. */
export function requireAgentCapacity({ store }: Server): void {
	if (store.enrollment.admissions().length >= agentsMax)
		throw joinRefusedError(
			`the cluster has reached its limit of ${agentsMax} agents; remove those that no longer exist: disco cluster remove NODE`,
		);
}

/**
 * Returns the tokens from the agent's previous admission, or undefined if it is new or one of its tokens was deleted.
 */
async function existingTokens(
	acl: AclEndpoints,
	previous: AdmissionRecord | undefined,
): Promise<AgentAclTokens | undefined> {
	const read = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const found = (previous?.accessorIds ?? []).map(async (id) => (await acl.token(id, read)).value);
	const [agent, dns] = await Promise.all(found);
	return agent === undefined || dns === undefined ? undefined : { agent, dns };
}

/**
 * Returns the trust domain, which is the host in the SPIFFE URIs of the cluster's certificates. It is stored from the
 * first CA rotation on. Until then, it is derived from the ID of the original CA, formatted as a UUID.
 */
export function clusterTrustDomain({
	trustDomain,
	authorities,
}: Pick<EnrollmentContent, "trustDomain" | "authorities">): string {
	if (trustDomain !== undefined) return trustDomain;
	const id = caId(authorities.at(-1) ?? "").replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*$/, "$1-$2-$3-$4-$5");
	return `${id}.consul`;
}

function joinRefusedError(reason: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", reason);
}
