import { withoutMark } from "../../lib/text/index.ts";

/** The users who may pass a route, or why their list cannot be used. */
export type UserList =
	| { readonly users: readonly (readonly [name: string, hash: string])[] }
	| { readonly problem: string };

/** SHA-256 crypt, SHA-512 crypt and bcrypt. */
const hashes = /^\$(?:[56]\$(?:rounds=\d+\$)?[./\w]{1,16}\$(?:[./\w]{43}|[./\w]{86})|2[aby]\$\d\d\$[./\w]{53})$/;

/** Reads lines `USER:HASH`, as `htpasswd` writes them. Problems never quote a line, because it may have a password. */
export function parseUsers(text: string): UserList {
	const users = new Map<string, string>();
	for (const [at, raw] of withoutMark(text)
		.split(/\r\n?|\n/)
		.entries()) {
		const line = raw.trim();
		if (line === "" || line.startsWith("#")) continue;
		const [, name, hash = ""] = /^([\w.@+-]+):(.*)$/.exec(line) ?? [];
		if (name === undefined) return { problem: `line ${at + 1} is not USER:HASH` };
		if (!hashes.test(hash)) {
			return { problem: `line ${at + 1} has no SHA-512 or bcrypt hash; create one with "openssl passwd -6"` };
		}
		if (users.has(name)) return { problem: `line ${at + 1} repeats a user` };
		users.set(name, hash);
	}
	return users.size === 0 ? { problem: "it has no users" } : { users: [...users] };
}
