import template from "./left-to-others.ctmpl";
import type { RouteOption } from "./option.ts";

/**
 * This option has no label. The balancer sets it on routes that it translates from Traefik's labels. `except` lists the
 * path prefixes that belong to other routers. If `only` is not empty, it lists the only prefixes that this route
 * serves.
 */
export const leftToOthers: RouteOption<Readonly<Record<"except" | "only", readonly string[]>>> = {
	meaning: "returns 404 for the paths that Traefik would send to another router, or not route at all",
	rejects: "requests",
	describe: (lists) =>
		Object.entries(lists).flatMap(([word, paths]) => (paths.length > 0 ? `${word} ${paths.join(", ")}` : [])),
	fields: (paths) => ({ OtherPaths: paths?.except ?? [], OnlyPattern: prefixPattern(paths?.only ?? []) }),
	template,
};

/**
 * Returns a regular expression that matches these path prefixes in a raw request path. Like Traefik, it treats repeated
 * slashes as one, and accepts percent-encoding only for unreserved characters.
 */
function prefixPattern(paths: readonly string[]): string {
	const characterPattern = (character: string) => {
		if (character === "/") return "/+";

		const isUnreserved = /[\w.~-]/.test(character);
		const hexCode = character.charCodeAt(0).toString(16);
		return isUnreserved ? `(?:[${character}]|%(?i:${hexCode}))` : `[${character}]`;
	};

	return paths.map((path) => `^${path.replaceAll(/./g, characterPattern)}`).join("|");
}
