import type { MemberFact } from "../facts.ts";

/**
 * Returns a member's version from its `build` tag, which has the form `API_VERSION:REVISION`. For disco, the revision
 * is a version number, and the result is "disco VERSION". For Consul, the result is the API version.
 */
export function readBuildVersion(tags: Readonly<Record<string, string>>): string {
	const [apiVersion = "", revision = ""] = (tags["build"] ?? "").split(":");
	return /^\d/.test(revision) ? `disco ${revision}` : apiVersion;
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

	return `install ${readBuildVersion(newest.Tags)} on the server and start it with its data directory. The older version may be unable to read data written by newer versions; check the server's log to confirm this`;
}

/** Returns the newest data format that a server supports (docs/internals/raft.md), or 0 for Consul. */
function readDataFormat(tags: Readonly<Record<string, string>>): number {
	return Number(tags["disco_data"] ?? 0);
}
