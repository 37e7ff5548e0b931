import { type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";

/** The length of a UUID. */
const idLength = 36;

/**
 * Expands a unique prefix to the full ID, so that users need to type only the first characters. A full ID is returned
 * without a lookup.
 */
async function resolveIdPrefix(
	idArgument: string,
	kind: string,
	list: () => Promise<readonly string[]>,
): Promise<string> {
	if (idArgument.length === idLength) return idArgument;

	const [match, another] = (await list()).filter((id) => id.startsWith(idArgument));
	if (match === undefined) throw new DiscoError("ACL_UNKNOWN", `no ${kind} has an ID that begins with "${idArgument}"`);
	if (another !== undefined) {
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`more than one ${kind} has an ID that begins with "${idArgument}"; use a longer prefix`,
		);
	}

	return match;
}

/** The IDs of the token and the policy that exist in every cluster, by name. */
const builtinIds: Readonly<Record<string, string>> = {
	anonymous: "00000000-0000-0000-0000-000000000002",
	"global-management": "00000000-0000-0000-0000-000000000001",
};

export function resolveAccessorId({ acl }: Client, idArgument: string): Promise<string> {
	const idOrPrefix = idArgument === "anonymous" ? (builtinIds[idArgument] ?? "") : idArgument;
	return resolveIdPrefix(idOrPrefix, "token", async () => (await acl.tokens()).value.map(({ AccessorID: id }) => id));
}

export function resolvePolicyId({ acl }: Client, idArgument: string): Promise<string> {
	const idOrPrefix = idArgument === "global-management" ? (builtinIds[idArgument] ?? "") : idArgument;
	return resolveIdPrefix(idOrPrefix, "policy", async () => (await acl.policies()).value.map(({ ID: id }) => id));
}

export function resolveRoleId({ acl }: Client, idArgument: string): Promise<string> {
	return resolveIdPrefix(idArgument, "role", async () => (await acl.roles()).value.map(({ ID: id }) => id));
}

export function resolveBindingRuleId({ acl }: Client, idArgument: string): Promise<string> {
	return resolveIdPrefix(idArgument, "binding rule", async () =>
		(await acl.bindingRules()).value.map(({ ID: id }) => id),
	);
}

/** Returns the error for an object that does not exist. */
export function aclNotFoundError(kind: string, name: string): DiscoError {
	return new DiscoError("ACL_UNKNOWN", `${kind} "${name}" does not exist`);
}

/**
 * Reads a policy or token, and fails with a clear error if it does not exist. Agents respond with `ACL not found` both
 * in that case and if the caller's own token does not exist, so the caller's token is checked to tell the two apart.
 */
export async function readOrFail<Value>(
	client: Client,
	kind: string,
	name: string,
	read: () => Promise<Value>,
): Promise<Value> {
	try {
		return await read();
	} catch (error) {
		const isMissing = isHttpStatus(error, 404) || (isHttpStatus(error, 403) && error.body.includes("ACL not found"));
		if (isMissing && (await callerTokenExists(client))) throw aclNotFoundError(kind, name);
		throw error;
	}
}

async function callerTokenExists({ acl }: Client): Promise<boolean> {
	try {
		await acl.selfToken();
		return true;
	} catch (error) {
		if (isHttpStatus(error, 403)) return false;
		throw error;
	}
}

/** Returns an option's value, and fails if it is missing or empty. `optionName` is used in the error. */
export function requireOption(value: string | undefined, optionName: string): string {
	if (value !== undefined && value !== "") return value;
	throw new DiscoError("ARGUMENT_INVALID", `${optionName} is missing`);
}
