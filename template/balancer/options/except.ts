import template from "./except.ctmpl";
import type { RouteOption } from "./option.ts";
import { both, listOf, plainPath, wrong } from "./values.ts";

export const except: RouteOption<readonly string[]> = {
	label: "EXCEPT",
	example: "/admin",
	meaning: "returns 404 for paths that begin with one of these prefixes, including `/admin.php`",
	read(text) {
		const paths = listOf(text.toLowerCase());
		if (paths.every((path) => plainPath.test(path) && !path.includes("//"))) return paths.toSorted();
		throw wrong("a list of path prefixes, such as /admin");
	},
	add: both,
	refuses: "requests",
	changesAccess: true,
	describe: (paths) => `except ${paths.join(", ")}`,
	fields: (Except = []) => ({ Except }),
	template,
};
