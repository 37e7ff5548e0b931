import type { MemberFact } from "../facts.ts";

/** Returns the version from the tag `build`. There, disco's own version follows that of the API. Consul's agents have only the latter. */
export function buildOf(tags: Readonly<Record<string, string>>): string {
	const [api = "", own = ""] = (tags["build"] ?? "").split(":");
	return /^\d/.test(own) ? `disco ${own}` : api;
}

/**
 * Returns the next step for a server whose version is so old that it may be unable to read what newer servers have written; undefined if it is
 * another one.
 */
export function upgradeAdvice(id: string, members: readonly MemberFact[]): string | undefined {
	const member = members.find(({ Tags }) => Tags["id"] === id);
	if (member === undefined) return undefined;
	const [newest] = members
		.filter(({ Tags }) => Tags["role"] === "consul")
		.sort((a, b) => dataFormatOf(b.Tags) - dataFormatOf(a.Tags));
	if (newest === undefined || dataFormatOf(newest.Tags) === dataFormatOf(member.Tags)) return undefined;
	return `install ${buildOf(newest.Tags)} on it and start it with its data directory: its older version may be unable to read what newer ones have written, and its log then says so`;
}

/** Returns the newest data format that a server knows (docs/internals/raft.md). Version 0.1.0 does not name itself, and formats up to 3 were not announced. */
function dataFormatOf(tags: Readonly<Record<string, string>>): number {
	const announced = Number(tags["disco_data"]);
	if (announced > 0) return announced;
	return buildOf(tags).startsWith("disco ") ? 3 : 1;
}
