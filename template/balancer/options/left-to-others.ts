import template from "./left-to-others.ctmpl";
import type { RouteOption } from "./option.ts";

export const leftToOthers: RouteOption<Readonly<Record<"except" | "only", readonly string[]>>> = {
	meaning: "returns 404 for the paths that Traefik would send to another router, or not route at all",
	refuses: "requests",
	describe: (lists) =>
		Object.entries(lists).flatMap(([word, paths]) => (paths.length > 0 ? `${word} ${paths.join(", ")}` : [])),
	fields: (paths) => ({ OtherPaths: paths?.except ?? [], OnlyPattern: prefixPattern(paths?.only ?? []) }),
	template,
};

/**
 * Returns a regular expression that matches these path prefixes. Like Traefik, it merges slashes and decodes only
 * unreserved characters.
 */
function prefixPattern(paths: readonly string[]): string {
	const spellings = (character: string) => {
		if (character === "/") return "/+";
		return /[\w.~-]/.test(character)
			? `(?:[${character}]|%(?i:${character.charCodeAt(0).toString(16)}))`
			: `[${character}]`;
	};
	return paths.map((path) => `^${path.replaceAll(/./g, spellings)}`).join("|");
}
