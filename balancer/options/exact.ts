import template from "./exact.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, plainPathPattern } from "./values.ts";

export const exact: RouteOption<string> = {
	label: "EXACT",
	example: "/health",
	meaning: "returns 404 for every other path, including longer paths and other spellings of this one",
	read(text) {
		if (plainPathPattern.test(text)) return text;
		throw invalidValue("a path such as /health");
	},
	rejects: "requests",
	changesAccess: true,
	describe: (path) => `only ${path}`,
	fields: (Exact = "") => ({ Exact }),
	template,
};
