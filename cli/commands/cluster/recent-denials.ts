import type { AclToken, AclTokenUses } from "../../../client/index.ts";
import { listWithMore } from "../../../lib/text/lists.ts";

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

		return Uses.flatMap((use) => {
			const description = describeRecentUse(use);
			return description === undefined ? [] : [`${tokenName}${from}: ${description}`];
		});
	});

	return lines.length > linesMax ? [...lines.slice(0, linesMax), `and ${lines.length - linesMax} more`] : lines;
}

/**
 * Describes the use of one permission, as in `key:read on "config/a", 12 s ago`. Returns undefined if it is not recent.
 */
function describeRecentUse({ Permission, Names, SecondsAgo }: AclTokenUses["Uses"][number]): string | undefined {
	const recentUses = Names.map((name, index) => ({ name, ageSeconds: SecondsAgo[index] ?? 0 }))
		.filter(({ ageSeconds }) => ageSeconds <= recentSeconds)
		.sort((a, b) => a.ageSeconds - b.ageSeconds);
	const [newest] = recentUses;
	if (newest === undefined) return undefined;

	const resources = formatResourceNames(recentUses.map(({ name }) => name));
	return `${Permission}${resources}, ${newest.ageSeconds} s ago`;
}

/** Returns a suffix such as ` on "a", "b", "c" and 2 more`, or an empty string for a permission without names. */
function formatResourceNames(names: readonly string[]): string {
	const quotedNames = names.filter((name) => name !== "").map((name) => JSON.stringify(name));
	if (quotedNames.length === 0) return "";

	return ` on ${listWithMore(quotedNames, namesMax)}`;
}
