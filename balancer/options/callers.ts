import type { RouteOption } from "./option.ts";
import { invalidValue, parseList } from "./values.ts";

export const callers: RouteOption<readonly string[]> = {
	label: "CALLERS",
	example: "project,billing",
	meaning:
		"admits only containers of these Compose projects and services to an [internal name](networking.md#internal-names). It requires disco-edge",
	read(text) {
		const names = parseList(text.toLowerCase());
		if (names.some((name) => !/^[\w.-]+(?:\/[\w.-]+)?$/.test(name)))
			throw invalidValue("a list such as project,billing,shop/web");
		return names;
	},
	rejects: "clients",
	worksWithTcp: true,
	describe: (names) => `callers ${names.join(", ")}`,
	// Callers are enforced by HAProxy's route map, so no template lines are needed. The empty template has no nginx
	// section, which marks the option as unsupported with nginx.
	template: "",
};
