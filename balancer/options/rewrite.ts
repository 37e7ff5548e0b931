import type { RouteOption } from "./option.ts";
import template from "./rewrite.ctmpl";
import { invalidValue, plainPathPattern } from "./values.ts";

export const rewrite: RouteOption<string> = {
	label: "REWRITE",
	example: "/",
	meaning: "replaces the matched path prefix with this value, and sends the original prefix in `X-Forwarded-Prefix`",
	read(text) {
		const hasDotSegment = /\/\.\.?(?:\/|$)/.test(text);
		if (!plainPathPattern.test(text) || hasDotSegment) throw invalidValue("a path such as / or /v2");
		return text.endsWith("/") ? text : `${text}/`;
	},
	changesAccess: true,
	describe: (path) => `rewrite to ${path}`,
	fields: (Rewrite = "") => ({ Rewrite }),
	template,
};
