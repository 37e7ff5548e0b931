import type { MemberFact } from "../facts.ts";

/**
 * Returns a member's version from its `build` tag. In that tag, disco's own version follows the API version; Consul
 * agents have only the API version.
 */
export function readBuildVersion(tags: Readonly<Record<string, string>>): string {
	const [api = "", own = ""] = (tags["build"] ?? "").split(":");
	return /^\d/.test(own) ? `disco ${own}` : api;
}

/**
 * Returns upgrade advice for a server whose version may be too old to read the data that newer servers have written.
 * Returns undefined for any other server.
 */
export function upgradeAdvice(id: string, members: readonly MemberFact[]): string | undefined {
	const member = members.find(({ Tags }) => Tags["id"] === id);
	if (member === undefined) return undefined;

	const [newest] = members
		.filter(({ Tags }) => Tags["role"] === "consul")
		.sort((a, b) => readDataFormat(b.Tags) - readDataFormat(a.Tags));
	if (newest === undefined || readDataFormat(newest.Tags) === readDataFormat(member.Tags)) return undefined;

	return `install ${readBuildVersion(newest.Tags)} on it and start it with its data directory: its older version may be unable to read the data that newer versions have written; if so, its log says that`;
}

/**
 * Returns the newest data format that a server supports (docs/internals/raft.md). Version 0.1.0 does not identify
 * itself as disco, and formats up to 3 were not announced.
 */
function readDataFormat(tags: Readonly<Record<string, string>>): number {
	const announced = Number(tags["disco_data"]);
	if (announced > 0) return announced;
	return readBuildVersion(tags).startsWith("disco ") ? 3 : 1;
}
