import type { RouteOption } from "./option.ts";
import template from "./use.ctmpl";
import { parseList, parseName, union } from "./values.ts";

/**
 * Partials are the user's own template fragments. A partial may contain access rules, so this option counts as a
 * protection.
 */
export const use: RouteOption<readonly string[]> = {
	label: "USE",
	example: "home",
	meaning:
		"applies the [option set](#option-sets) `home`, or includes the [partial](balancer.md#extending-the-template) `home.tpl`",
	read: (text) => parseList(text).map((name) => parseName(name, "a list of set or partial names")),
	add: union,
	rejects: "clients",
	changesAccess: true,
	/** Option sets have been resolved by now, so each remaining name must be a partial. */
	unmetRequirement(names, { partials }) {
		const missing = names.find((name) => !partials.has(name));
		return (
			missing &&
			`it uses "${missing}", but no option set has this name, and the balancer's -partials directory has no ${missing}.tpl`
		);
	},
	describe: (names) => `use ${names.join(", ")}`,
	fields: (Use = []) => ({ Use }),
	template,
};
