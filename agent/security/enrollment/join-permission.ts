import { timingSafeEqual } from "node:crypto";
import { describeDuration } from "../../../lib/api/verdict/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { AdmissionRecord, EnrollmentTable, JoinTokenRecord } from "../../state/index.ts";
import { type BoundJoinRequest, caId, clockHint, invalidNodeNameMessage, isSigned } from "../identity/index.ts";
import { isIdentityName } from "../policy/index.ts";
import { replicationTemplate } from "./datacenter.ts";
import { hashJoinSecret } from "./join-tokens.ts";

/** The certificates of removed agents are recognized by their node ID, so it must be a UUID. */
const nodeIdPattern = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

/**
 * Checks whether an agent may join. Returns the join token that it consumes, or undefined if it was admitted before.
 * Fails with `JOIN_REFUSED`.
 */
export async function permitJoin(
	applicant: BoundJoinRequest,
	{ table, acl, nowMs }: { readonly table: EnrollmentTable; readonly acl: AclEndpoints; readonly nowMs: number },
): Promise<JoinTokenRecord | undefined> {
	const { nodeId, node, publicKey } = applicant;
	// Any agent can call this method over RPC, so the signature is checked here as well as on the server that the agent
	// connected to.
	if (!isSigned(applicant)) throw refused("the request was not signed for this connection");

	const known = table.admission(nodeId);
	// A datacenter's token has every permission, so its CA is allowed to present a new key.
	const hasOwnKey =
		known?.keyHash === hashPublicKey(publicKey) || (known?.kind === "datacenter" && applicant.agentToken !== "");
	const isSameAgent = known !== undefined && !known.isRemoved && hasOwnKey;

	if (applicant.agentToken !== "") {
		const isOwn = await isOwnToken(applicant.agentToken, known, acl);
		if (!isSameAgent || known.node !== node || !isOwn)
			throw refused(
				"this agent was removed from the cluster; to add it again, join with a new token and an empty data directory",
			);
		return undefined;
	}

	const token = table.token(applicant.tokenId);
	const advice = (kind: string) => `create another one on a server: disco cluster token create ${kind}`;
	if (token === undefined || !matchesSecret(applicant.secret, token))
		throw refused(`the join token is unknown or was revoked; ${advice("client")}`);
	if (token.expiresMs <= nowMs) {
		const hint = clockHint(applicant.clockMs, nowMs);
		throw refused(
			`the join token expired ${describeDuration(nowMs - token.expiresMs)} ago${hint}; ${advice(token.kind)}`,
		);
	}
	if (token.node !== "" && token.node !== node) throw refused(`the join token is valid only for node "${token.node}"`);

	if (!nodeIdPattern.test(nodeId)) throw refused(`the node ID "${nodeId}" is not a UUID`);
	// When an open cluster is secured, its nodes keep their names.
	const keepsName = token.kind === "datacenter" || table.get().value?.stage !== undefined;
	if (!keepsName && !isIdentityName(node)) throw refused(invalidNodeNameMessage(node));
	if (known !== undefined && !isSameAgent)
		throw refused(
			`another agent has or had the node ID ${nodeId}; start with an empty data directory and without -node-id`,
		);
	if (table.isNameTaken(node, nodeId))
		throw refused(
			token.kind === "datacenter"
				? `this datacenter has already joined; to create it again, run: disco cluster remove '${node}'`
				: `another agent has the name "${node}"; choose a different name with -node, or run: disco cluster remove ${node}`,
		);

	// An agent that missed the response retries, which must not use up the token again.
	if (known?.kind === token.kind) return undefined;
	if (token.usesLeft <= 0) throw refused(`the join token has already been used; ${advice(token.kind)}`);
	return token;
}

/**
 * Returns whether a token belongs to the agent. The token alone does not prove the caller's identity, because snapshots
 * contain it. For a datacenter, any replication token is accepted, because the original may have been replaced after it
 * was stolen.
 */
async function isOwnToken(token: string, known: AdmissionRecord | undefined, acl: AclEndpoints): Promise<boolean> {
	const read = { datacenter: "", token, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const found = (await acl.ownToken(read)).value;
	if (found === undefined || known === undefined) return false;
	const isReplication = found.templatedPolicies.some(({ template }) => template === replicationTemplate);
	return known.accessorIds.includes(found.accessorId) || (known.kind === "datacenter" && isReplication);
}

function matchesSecret(given: string, { secretHash }: JoinTokenRecord): boolean {
	return timingSafeEqual(Buffer.from(hashJoinSecret(Buffer.from(given, "base64"))), Buffer.from(secretHash));
}

/** Returns the hash of a public key (PEM) as in `AdmissionRecord.keyHash`. Fails with `JOIN_REFUSED`. */
export function hashPublicKey(publicKey: string): string {
	try {
		return caId(publicKey);
	} catch {
		throw refused("cannot parse the agent's public key; it must be in PEM format");
	}
}

function refused(why: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", why);
}
