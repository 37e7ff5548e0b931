import { groupBy } from "../../lib/collections/group-by.ts";
import { withoutParameters } from "./probes/result.ts";

const pathLengthMax = 80;
/** A long segment with a digit may be a webhook's token. */
const tokenPattern = /(?<=\/)(?=[^/]*\d)[^/]{16,}/g;

/** Returns the end of a sentence that names the most common path, such as ", mostly /api/orders". */
export function describePaths(paths: readonly string[]): string {
	const groups = [...groupBy(paths, displayPath)].sort(([, a], [, b]) => b.length - a.length);
	const [path = "", requests = []] = groups[0] ?? [];
	if (path === "") return "";

	return `, ${requests.length > paths.length / 2 ? "mostly" : "such as"} ${path}`;
}

/** Anyone can choose a path, and it reaches chats and logs. So it keeps no secret, markup, mention or link. */
function displayPath(path: string): string {
	const encoded = withoutParameters(path)
		.replace(/\?.*/, "")
		.replaceAll(tokenPattern, "...")
		.replaceAll(/[^\w/.%-]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`);
	return encoded.length > pathLengthMax ? `${encoded.slice(0, pathLengthMax)}...` : encoded;
}
