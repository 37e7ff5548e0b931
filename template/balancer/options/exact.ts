import template from "./exact.ctmpl";
import type { RouteOption } from "./option.ts";
import { plainPath, wrong } from "./values.ts";

export const exact: RouteOption<string> = {
	label: "EXACT",
	example: "/health",
	meaning: "returns 404 for all paths but this one, including longer ones and other spellings",
	read(text) {
		if (plainPath.test(text)) return text;
		throw wrong("a path such as /health");
	},
	refuses: "requests",
	changesAccess: true,
	describe: (path) => `only ${path}`,
	fields: (Exact = "") => ({ Exact }),
	template,
};
