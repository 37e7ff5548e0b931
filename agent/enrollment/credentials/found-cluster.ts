import { X509Certificate } from "node:crypto";
import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { exportPublicKey } from "../../../lib/x509/index.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { AclEndpoints, AclTokenInput, Leadership } from "../../endpoints/index.ts";
import { globalManagement } from "../../security/policy/index.ts";
import type { EnrollmentChange, StateStore } from "../../state/index.ts";
import { caId, type Identity, signerFromIdentity, tools } from "../identity/index.ts";
import { clusterTrustDomain, deleteTokens, nodeGrants, toolTokenInput } from "../server/index.ts";

const retryMs = 200;
const writeOptions = { datacenter: "", token: "" };
/** The `isNew` argument of `setToken`. */
const isNew = true;

export const managementTokenInput = {
	accessorId: "",
	name: "",
	description: "Management token of disco cluster secure",
	local: false,
	policies: [{ id: globalManagement.id }],
	roles: [],
	serviceIdentities: [],
	nodeIdentities: [],
	templatedPolicies: [],
};

/**
 * Writes the CA and the first server's tokens to the state of a new cluster. It is safe to call on every start, because
 * anything that already exists is kept. `disco cluster init` chooses the secrets in advance, so that the identity file
 * is complete before the first start.
 */
export function initializeClusterState(
	{ identity, nodeName, datacenter }: RuntimeConfig,
	parts: {
		readonly store: StateStore;
		readonly acl: AclEndpoints;
		readonly leadership: Leadership | undefined;
		readonly write: (change: EnrollmentChange) => Promise<unknown>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): void {
	if (identity?.founding === undefined) return;
	const { store, acl, leadership, write, clock, logger } = parts;

	async function initializeState(): Promise<void> {
		if (store.enrollment.get().value !== undefined) return;

		const agent = await ensureToken(identity as Identity, "agent");
		const dns = await ensureToken(identity as Identity, "dns");
		const toolAccessorIds = await ensureToolTokens(identity as Identity);
		await write({
			kind: "admit",
			admission: firstAdmission(identity as Identity, [agent, dns, ...toolAccessorIds], clock.nowMs()),
			usedToken: "",
		});

		// An existing cluster that is being secured (it has a `stage`) needs its management token now, because no other
		// token can create join tokens until access control is on.
		if (identity?.stage !== undefined) await addManagementToken(identity.founding?.managementToken ?? "", store, acl);
		await removeAbandonedAdmissions();

		const signer = signerFromIdentity(identity as Identity);
		if (signer === undefined) return;
		const { authorities, domain, stage } = identity as Identity;
		// Write this last, because its presence means that everything else exists.
		await write({
			kind: "create",
			content: {
				authorities,
				signer,
				domain,
				trustDomain: clusterTrustDomain({ authorities }),
				...(stage === undefined ? {} : { stage }),
			},
		});
		logger.info("created the cluster", { datacenter });
	}

	/**
	 * Removes the admissions and tokens that other servers left behind if they were killed while securing this cluster.
	 */
	async function removeAbandonedAdmissions(): Promise<void> {
		if (identity?.stage === undefined) return;
		const others = store.enrollment.admissions().filter(({ nodeId }) => nodeId !== identity.nodeId);
		if (others.length === 0) return;

		const accessorIds = others.flatMap((each) => each.accessorIds);
		await deleteTokens(acl, accessorIds);
		await write({ kind: "forget", nodeIds: others.map(({ nodeId }) => nodeId) });
	}

	/** Creates one of the tokens whose secrets are in the identity, unless it exists. Returns its accessor ID. */
	async function ensureToken({ tokens }: Identity, purpose: "agent" | "dns"): Promise<string> {
		const secretId = tokens[purpose];
		const existing = store.acl.tokens.withSecret(secretId).value;
		if (existing !== undefined) return existing.accessorId;

		const grants =
			purpose === "agent" ? await nodeGrants(acl, nodeName, datacenter) : { nodeIdentities: [], policies: [] };
		const input: AclTokenInput = {
			accessorId: "",
			secretId,
			name: "",
			policies: grants.policies,
			roles: [],
			serviceIdentities: [],
			local: true,
			description: `${purpose === "agent" ? "Agent" : "DNS"} of node ${nodeName}`,
			nodeIdentities: grants.nodeIdentities,
			templatedPolicies: purpose === "dns" ? [{ template: "builtin/dns", name: "", datacenters: [] }] : [],
		};

		return (await acl.setToken(input, isNew, writeOptions)).accessorId;
	}

	/** Creates the tokens for the tools on this machine, unless they exist. Returns their accessor IDs. */
	async function ensureToolTokens({ tokens }: Identity): Promise<readonly string[]> {
		const accessorIds: string[] = [];
		for (const tool of tools) {
			const secretId = tokens[tool];
			if (secretId === undefined) continue;

			const existing = store.acl.tokens.withSecret(secretId).value;
			const token = existing ?? (await acl.setToken(toolTokenInput(tool, nodeName, secretId), isNew, writeOptions));
			accessorIds.push(token.accessorId);
		}
		return accessorIds;
	}

	const attempt = (): void => {
		if (leadership?.isLeader() === false) return;
		initializeState().catch((error: unknown) => {
			logger.debug("the cluster is not fully initialized yet; trying again", { error: errorMessage(error) });
			clock.after(retryMs, attempt);
		});
	};

	leadership?.observe(attempt);
	attempt();
}

/** Creates a token with full permissions, unless a token with this secret already exists. */
export async function addManagementToken(secretId: string, store: StateStore, acl: AclEndpoints): Promise<void> {
	if (secretId === "" || store.acl.tokens.withSecret(secretId).value !== undefined) return;
	await acl.setToken({ ...managementTokenInput, secretId }, isNew, writeOptions);
}

/** Returns the record that lists the first server as a member of its cluster. */
function firstAdmission(identity: Identity, accessorIds: readonly string[], nowMs: number) {
	const certificate = new X509Certificate(identity.certificate);
	return {
		nodeId: identity.nodeId,
		node: identity.node,
		kind: "server" as const,
		tokenId: "",
		accessorIds,
		keyHash: caId(identity.certificate),
		admittedMs: nowMs,
		expiresMs: Date.parse(certificate.validTo),
		signerId: caId(signerFromIdentity(identity)?.certificate ?? ""),
		publicKey: exportPublicKey(identity.certificate),
		isRemoved: false,
	};
}
