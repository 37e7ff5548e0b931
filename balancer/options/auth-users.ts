import { stripByteOrderMark } from "../../lib/text/index.ts";

/** The users who may access a route with basic auth, or the reason why their list is unusable. */
export type UserList =
	| {
			readonly users: readonly (readonly [name: string, hash: string])[];
			/** Set if invalid lines were skipped. It describes the first of them. */
			readonly leftOut?: string;
	  }
	| { readonly problem: string };

/**
 * Matches SHA-256 crypt, SHA-512 crypt and bcrypt hashes. The two groups capture the SHA rounds and the bcrypt cost.
 */
const hashPattern =
	/^\$(?:[56]\$(?:rounds=([1-9]\d*)\$)?[./\w]{1,16}\$(?:[./\w]{43}|[./\w]{86})|2[aby]\$(\d\d)\$[./A-Za-z0-9]{53})$/;

/**
 * The accepted work factors. Below the minimum, HAProxy would reject its whole configuration. Above the maximum, one
 * login would make the others wait too long.
 */
const shaRounds = { min: 1_000, max: 1_000_000 };
const bcryptCost = { min: 4, max: 14 };
/**
 * Up to these values, HAProxy can verify a hash itself, because that takes less than 100 ms. Beyond that time, its
 * watchdog would report a blocked thread.
 */
const fastLimits = { shaRounds: 50_000, bcryptCost: 10 };

/**
 * Parses `USER:HASH` lines, as `htpasswd` writes them. An invalid line affects only its own user. Messages never quote
 * a line, because it may contain a password.
 */
export function parseUsers(text: string): UserList {
	const users = new Map<string, string>();
	const seen = new Set<string>();
	const lineProblems: string[] = [];

	const lines = stripByteOrderMark(text).split(/\r\n?|\n/);
	for (const [index, rawLine] of lines.entries()) {
		const line = rawLine.trim();
		if (line === "" || line.startsWith("#")) continue;

		const [, name = "", hash = ""] = /^([^:]*):(.*)$/.exec(line) ?? [];
		const problem = seen.has(name) ? "repeats a user" : (nameProblem(name) ?? hashProblem(hash));
		if (name !== "") seen.add(name);

		if (problem === undefined) users.set(name, hash);
		else {
			// If the user appears twice, remove the earlier entry too, because we cannot tell which of the two passwords is
			// the outdated one.
			users.delete(name);
			lineProblems.push(`line ${index + 1} ${problem}`);
		}
	}

	const [firstProblem] = lineProblems;
	const leftOut = lineProblems.length > 1 ? `${firstProblem} (${lineProblems.length} lines are invalid)` : firstProblem;
	if (users.size === 0) return { problem: leftOut ?? "it has no users" };
	return { users: [...users], ...(leftOut !== undefined && { leftOut }) };
}

function nameProblem(name: string): string | undefined {
	if (name === "") return "is not USER:HASH";
	return /^[\w.@+-]+$/.test(name)
		? undefined
		: "has a name with characters other than ASCII letters, digits and . _ @ + -";
}

/**
 * Returns whether a hash is in one of the two `htpasswd` formats that HAProxy cannot check (Apache MD5 and SHA-1).
 * auth.lua checks those instead.
 */
export function isHtpasswdHash(hash: string): boolean {
	return /^(?:\$apr1\$[./\w]{1,8}\$[./A-Za-z0-9]{22}|\{SHA\}[+/A-Za-z0-9]{27}=)$/.test(hash);
}

/** Returns whether a hash is valid, but so slow that disco's own process verifies it instead of HAProxy. */
export function isSlowHash(hash: string): boolean {
	const [, rounds, cost] = hashPattern.exec(hash) ?? [];
	const isSlow = Number(rounds) > fastLimits.shaRounds || Number(cost) > fastLimits.bcryptCost;
	return isSlow && hashProblem(hash) === undefined;
}

export function slowHashesIn(lists: Iterable<UserList>): readonly string[] {
	const all = [...lists].flatMap((list) => ("users" in list ? list.users.map(([, hash]) => hash) : []));
	return all.filter(isSlowHash);
}

function hashProblem(hash: string): string | undefined {
	if (isHtpasswdHash(hash)) return undefined;
	const [found, rounds, cost] = hashPattern.exec(hash) ?? [];
	if (found === undefined) return 'has no SHA-512 or bcrypt hash; create one with "openssl passwd -6"';

	const [parameter, value, { min, max }] =
		cost === undefined ? ["rounds", rounds, shaRounds] : ["cost", cost, bcryptCost];
	const isUsable = value === undefined || (Number(value) >= min && Number(value) <= max);
	return isUsable ? undefined : `has a hash whose ${parameter} must be between ${min} and ${max}`;
}
