import { timingSafeEqual } from "node:crypto";
import { duration } from "../../../lib/api/verdict/duration.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import type { AdmissionRecord, EnrollmentTable, JoinTokenRecord } from "../../state/index.ts";
import { type BoundJoinRequest, caId, clockHint, isSigned, nodeNameInvalid } from "../identity/index.ts";
import { isIdentityName } from "../policy/index.ts";
import { replicationTemplate } from "./datacenter.ts";
import { hashOf } from "./join-tokens.ts";

/** Certificates of removed agents are recognised by this ID. */
const nodeIdPattern = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;

/** Returns the join token that the agent uses; undefined if it was admitted before. Fails with `JOIN_REFUSED`. */
export async function permitJoin(
	applicant: BoundJoinRequest,
	{ table, acl, nowMs }: { readonly table: EnrollmentTable; readonly acl: AclEndpoints; readonly nowMs: number },
): Promise<JoinTokenRecord | undefined> {
	const { nodeId, node, publicKey } = applicant;
	// Every agent can call this method over RPC, so the signature is checked here, and not only where the agent has connected.
	if (!isSigned(applicant)) throw refused("the request was not made for this connection");
	const known = table.admission(nodeId);
	// The token of a datacenter can do everything, so its authority may have a new key.
	const hasOwnKey =
		known?.keyHash === hashOfKey(publicKey) || (known?.kind === "datacenter" && applicant.agentToken !== "");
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
	if (token === undefined || !isSecret(applicant.secret, token))
		throw refused(`the join token is unknown or was revoked; ${advice("client")}`);
	if (token.expiresMs <= nowMs) {
		const hint = clockHint(applicant.clockMs, nowMs);
		throw refused(`the join token expired ${duration(nowMs - token.expiresMs)} ago${hint}; ${advice(token.kind)}`);
	}
	if (token.node !== "" && token.node !== node) throw refused(`the join token is only for node "${token.node}"`);
	if (!nodeIdPattern.test(nodeId)) throw refused(`the node ID "${nodeId}" is not a UUID`);
	// Nodes of a cluster that was open before keep their names.
	const keepsName = token.kind === "datacenter" || table.get().value?.stage !== undefined;
	if (!keepsName && !isIdentityName(node)) throw refused(nodeNameInvalid(node));
	if (known !== undefined && !isSameAgent)
		throw refused(
			`another agent has or had the node ID ${nodeId}; start with an empty data directory and without -node-id`,
		);
	if (table.isNameTaken(node, nodeId))
		throw refused(
			token.kind === "datacenter"
				? `this datacenter has joined already; to create it again, run: disco cluster remove '${node}'`
				: `another agent has the name "${node}"; choose one with -node, or run: disco cluster remove ${node}`,
		);
	// An agent that lost the answer asks again.
	if (known?.kind === token.kind) return undefined;
	if (token.usesLeft <= 0) throw refused(`the join token was used already; ${advice(token.kind)}`);
	return token;
}

/**
 * Returns whether a token belongs to the agent. The token alone does not prove who asks, because snapshots contain it. The servers of a datacenter
 * may have got another token for copying, because the first one was stolen.
 */
async function isOwnToken(token: string, known: AdmissionRecord | undefined, acl: AclEndpoints): Promise<boolean> {
	const read = { datacenter: "", token, consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
	const found = (await acl.ownToken(read)).value;
	if (found === undefined || known === undefined) return false;
	const isReplication = found.templatedPolicies.some(({ template }) => template === replicationTemplate);
	return known.accessorIds.includes(found.accessorId) || (known.kind === "datacenter" && isReplication);
}

function isSecret(given: string, { secretHash }: JoinTokenRecord): boolean {
	return timingSafeEqual(Buffer.from(hashOf(Buffer.from(given, "base64"))), Buffer.from(secretHash));
}

/** Returns the hash of a public key (PEM) as in `AdmissionRecord.keyHash`. Fails with `JOIN_REFUSED`. */
export function hashOfKey(publicKey: string): string {
	try {
		return caId(publicKey);
	} catch {
		throw refused("its public key cannot be read; it must be PEM");
	}
}

function refused(why: string): DiscoError {
	return new DiscoError("JOIN_REFUSED", why);
}
