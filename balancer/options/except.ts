import template from "./except.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseList, plainPathPattern, union } from "./values.ts";

export const except: RouteOption<readonly string[]> = {
	label: "EXCEPT",
	example: "/admin",
	meaning: "returns 404 for paths that begin with one of these prefixes, including `/admin.php`",
	read(text) {
		const paths = parseList(text.toLowerCase());
		if (paths.every((path) => plainPathPattern.test(path) && !path.includes("//"))) return paths.toSorted();
		throw invalidValue("a list of path prefixes, such as /admin");
	},
	// The prefixes from option sets and from the route itself all apply.
	add: union,
	rejects: "requests",
	changesAccess: true,
	describe: (paths) => `except ${paths.join(", ")}`,
	fields: (Except = []) => ({ Except }),
	template,
};
