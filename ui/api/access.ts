import type {
	AclExplainRequest,
	AclExplanation,
	AclLink,
	AclPolicy,
	AclRole,
	AclToken,
} from "../../protocol/api/index.ts";
import type { Page } from "./live.ts";
import { fetchJson, isUnknownToken, StatusError, sendWrite } from "./request.ts";

/** The kinds of ACL objects, as their API paths name them. */
export type Kind = "token" | "policy" | "role";

/** A token without its secret, a policy or a role. */
export type AclObject = Partial<Omit<AclToken, "SecretID">> & Partial<AclPolicy> & Partial<AclRole>;

const listPaths: Readonly<Record<Kind, string>> = {
	token: "v1/acl/tokens",
	policy: "v1/acl/policies",
	role: "v1/acl/roles",
};

/** Lists the tokens (without their secrets), policies or roles. */
export async function readAclList(kind: Kind, signal: AbortSignal): Promise<Page<readonly AclObject[]>> {
	const path = listPaths[kind];
	const { value, index, isPartial } = await fetchJson<readonly AclObject[]>(path, signal);
	return { value: value.map(withoutSecret), watched: { path, index }, isPartial };
}

/** An ACL object, with the policies and roles that it can refer to. */
export interface Editable {
	/** Undefined for a new object. */
	readonly object: AclObject | undefined;
	readonly policies: readonly AclLink[];
	readonly roles: readonly AclLink[];
}

/**
 * Reads the object with this ID for editing, with the policies and roles that its form offers. For a new object, `id`
 * is undefined.
 */
export async function readEditable(kind: Kind, id: string | undefined, signal: AbortSignal): Promise<Page<Editable>> {
	// A new object has no path yet. Its page polls, to offer new policies and roles.
	const path = id === undefined ? listPaths.policy : `v1/acl/${kind}/${encodeURIComponent(id)}`;
	const [{ value, index }, policies, roles] = await Promise.all([
		fetchJson<AclObject>(path, signal),
		kind === "policy" ? [] : fetchJson<readonly AclLink[]>(listPaths.policy, signal).then((response) => response.value),
		kind === "token" ? fetchJson<readonly AclLink[]>(listPaths.role, signal).then((response) => response.value) : [],
	]);

	if (id === undefined) return { value: { object: undefined, policies, roles }, isPartial: false };
	return { value: { object: withoutSecret(value), policies, roles }, watched: { path, index }, isPartial: false };
}

/**
 * Works like `readEditable`, but the value is null if the object does not exist. The agent reports a missing token or
 * policy in the same way as an unknown login, which `followLogin` ends.
 */
export async function findEditable(
	kind: Kind,
	id: string | undefined,
	signal: AbortSignal,
): Promise<Page<Editable | null>> {
	try {
		return await readEditable(kind, id, signal);
	} catch (error) {
		const isMissing = isUnknownToken(error) || (error instanceof StatusError && error.status === 404);
		if (id === undefined || !isMissing) throw error;
		return { value: null, isPartial: false };
	}
}

/** Reads the token that the UI uses, which is the anonymous token if the user is not logged in. */
export async function readOwnToken(signal: AbortSignal): Promise<Page<AclObject>> {
	const path = "v1/acl/token/self";
	const { value, index } = await fetchJson<AclObject>(path, signal);
	return { value: withoutSecret(value), watched: { path, index }, isPartial: false };
}

/** Reads a token's secret, which only tokens with `acl:write` may see. */
export async function readSecret(accessorId: string): Promise<string> {
	const path = `v1/acl/token/${encodeURIComponent(accessorId)}`;
	const { value } = await fetchJson<AclToken>(path, AbortSignal.timeout(10_000));
	if (value.SecretID === "<hidden>") throw new Error("acl:write is required.");
	return value.SecretID;
}

/** Creates an object, or replaces the one with this ID. Returns its ID. */
export async function saveAclObject(kind: Kind, id: string | undefined, object: object): Promise<string> {
	const path = `v1/acl/${kind}${id === undefined ? "" : `/${encodeURIComponent(id)}`}`;
	return aclObjectId(JSON.parse(await sendWrite("PUT", path, JSON.stringify(object))) as AclObject);
}

export async function deleteAclObject(kind: Kind, id: string): Promise<void> {
	await sendWrite("DELETE", `v1/acl/${kind}/${encodeURIComponent(id)}`);
}

/** Asks the agent whether a token may do something, and why. Nothing is changed; POST is used only to send a body. */
export async function explainAccess(query: AclExplainRequest): Promise<AclExplanation> {
	return JSON.parse(await sendWrite("POST", "v1/acl/explain", JSON.stringify(query))) as AclExplanation;
}

export function aclObjectId({ AccessorID: accessorId, ID: id }: AclObject): string {
	return accessorId ?? id ?? "";
}

function withoutSecret(object: AclObject): AclObject {
	const { SecretID: _, ...rest } = object as AclObject & Partial<AclToken>;
	return rest;
}
