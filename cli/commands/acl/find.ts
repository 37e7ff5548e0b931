import { type Client, isHttpStatus } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";

const idLength = 36;

/** Returns the only ID that begins with the given text, so that users can type the first characters. Whole IDs are not looked up. */
async function wholeId(given: string, kind: string, list: () => Promise<readonly string[]>): Promise<string> {
	if (given.length === idLength) return given;
	const [found, another] = (await list()).filter((id) => id.startsWith(given));
	if (found === undefined) throw new DiscoError("ACL_UNKNOWN", `no ${kind} has an ID that begins with "${given}"`);
	if (another !== undefined) {
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`more than one ${kind} has an ID that begins with "${given}"; give more of it`,
		);
	}
	return found;
}

/** Names of tokens and policies that exist in every cluster. */
const builtin: Readonly<Record<string, string>> = {
	anonymous: "00000000-0000-0000-0000-000000000002",
	"global-management": "00000000-0000-0000-0000-000000000001",
};

export function accessorId({ acl }: Client, given: string): Promise<string> {
	return wholeId(given === "anonymous" ? (builtin[given] ?? "") : given, "token", async () =>
		(await acl.tokens()).value.map(({ AccessorID: id }) => id),
	);
}

export function policyId({ acl }: Client, given: string): Promise<string> {
	return wholeId(given === "global-management" ? (builtin[given] ?? "") : given, "policy", async () =>
		(await acl.policies()).value.map(({ ID: id }) => id),
	);
}

export function roleId({ acl }: Client, given: string): Promise<string> {
	return wholeId(given, "role", async () => (await acl.roles()).value.map(({ ID: id }) => id));
}

export function bindingRuleId({ acl }: Client, given: string): Promise<string> {
	return wholeId(given, "binding rule", async () => (await acl.bindingRules()).value.map(({ ID: id }) => id));
}

/** Returns the error for an object that does not exist. */
export function unknown(kind: string, name: string): DiscoError {
	return new DiscoError("ACL_UNKNOWN", `${kind} "${name}" does not exist`);
}

/**
 * Reads a policy or token, and fails with a clear error if it does not exist. Agents answer `ACL not found` for that, but also if the
 * caller's own token does not exist.
 */
export async function found<Value>(
	client: Client,
	kind: string,
	name: string,
	read: () => Promise<Value>,
): Promise<Value> {
	try {
		return await read();
	} catch (error) {
		const isMissing = isHttpStatus(error, 404) || (isHttpStatus(error, 403) && error.body.includes("ACL not found"));
		if (isMissing && (await isOwnTokenKnown(client))) throw unknown(kind, name);
		throw error;
	}
}

async function isOwnTokenKnown({ acl }: Client): Promise<boolean> {
	try {
		await acl.selfToken();
		return true;
	} catch (error) {
		if (isHttpStatus(error, 403)) return false;
		throw error;
	}
}

/** Fails unless exactly one of `-id` and `-name`, or whatever `options` names, was given. */
export function requireOption(value: string | undefined, what: string): string {
	if (value !== undefined && value !== "") return value;
	throw new DiscoError("ARGUMENT_INVALID", `${what} is missing`);
}
