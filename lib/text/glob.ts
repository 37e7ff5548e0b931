/**
 * Which parts of a glob are special.
 *
 * - `stars`: only `*` and `?`, which match any characters.
 * - `shell`: also classes such as `[a-z]` and `[!a-z]`.
 * - `go`: like Go's `path.Match`, with classes such as `[a-z]` and `[^a-z]`; `*` and `?` do not match a slash.
 */
export type GlobDialect = "stars" | "shell" | "go";

/** Converts a glob to a regular expression that must match the whole string. */
export function globExpression(glob: string, dialect: GlobDialect): RegExp {
	const anyCharacter = dialect === "go" ? "[^/]" : ".";
	// Matches one part of the glob: a class in brackets, if the dialect has those, or a single character.
	const partPattern = dialect === "stars" ? /[\s\S]/g : /\[\^?(?:\\.|[^\]\\])+\]|[\s\S]/g;

	const body = glob.replace(partPattern, (part) => {
		if (part === "*") return `${anyCharacter}*`;
		if (part === "?") return anyCharacter;
		if (part.length > 1) return dialect === "shell" ? part.replace(/^\[!/, "[^") : part;
		return part.replace(/[\\^$.+(){}[\]|/]/, "\\$&");
	});

	return new RegExp(`^${body}$`, dialect === "go" ? "su" : "s");
}
