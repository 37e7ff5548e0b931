import type { AclToken, AclTokenUses } from "../../../client/index.ts";

/**
 * Requests older than this are ignored. A program that is still running repeats its blocking queries at least every 5
 * minutes 20 seconds, unless it requests a longer wait.
 */
const recentSeconds = 6 * 60;
const linesMax = 10;
const namesMax = 3;

/**
 * Describes the recent requests that access control would deny, in one line for each token, machine and permission.
 * Example: `web from 10.0.0.2: key:read on "config/a", 12 s ago`.
 */
export function describeRecentDenials(uses: readonly AclTokenUses[], tokens: readonly AclToken[]): readonly string[] {
	const descriptions = new Map(tokens.map(({ AccessorID: id, Description }) => [id, Description ?? ""]));
	const lines = uses.flatMap(({ AccessorID: id, Address: address, Uses }) => {
		const tokenName = (descriptions.get(id) || `token ${id}`).replaceAll(/\s+/g, " ");
		const from = address === undefined ? "" : ` from ${address}`;

		return Uses.flatMap(({ Permission: permission, Names, SecondsAgo: ages }) => {
			const recent = Names.map((name, index) => ({ name, age: ages[index] ?? 0 }))
				.filter(({ age }) => age <= recentSeconds)
				.sort((a, b) => a.age - b.age);
			const [newest] = recent;
			if (newest === undefined) return [];

			const names = recent.filter(({ name }) => name !== "").map(({ name }) => JSON.stringify(name));
			const more = names.length > namesMax ? ` and ${names.length - namesMax} more` : "";
			const resources = names.length === 0 ? "" : ` on ${names.slice(0, namesMax).join(", ")}${more}`;
			return [`${tokenName}${from}: ${permission}${resources}, ${newest.age} s ago`];
		});
	});

	return lines.length > linesMax ? [...lines.slice(0, linesMax), `and ${lines.length - linesMax} more`] : lines;
}
