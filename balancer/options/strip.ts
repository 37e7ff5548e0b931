import type { RouteOption } from "./option.ts";
import template from "./strip.ctmpl";
import { invalidValue, parseList, plainPathPattern } from "./values.ts";

export const strip: RouteOption<readonly string[]> = {
	label: "STRIP",
	example: "/shop,/store",
	meaning: "removes the first of these prefixes that matches the path, and sets `X-Forwarded-Prefix`",
	read(text) {
		const prefixes = parseList(text).map((prefix) => prefix.replace(/\/$/, ""));
		if (!prefixes.every((prefix) => plainPathPattern.test(prefix))) throw invalidValue("a list of paths such as /shop");
		return prefixes;
	},
	changesAccess: true,
	describe: (prefixes) => `strip ${prefixes.join(", ")}`,
	// The pattern is a regular expression, so `.` and `+` are escaped by putting them in brackets.
	fields: (prefixes = []) => ({ StripPattern: prefixes.join("|").replaceAll(/[.+]/g, "[$&]") }),
	template,
};
