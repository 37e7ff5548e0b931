import type { RouteOption } from "./option.ts";
import { invalidValue } from "./values.ts";

export const prefer: RouteOption<"local"> = {
	label: "PREFER",
	example: "local",
	meaning:
		"keeps requests on the disco-edge machine that received them, as long as that machine has a healthy instance (default: `any`)",
	read(text) {
		if (!/^(?:local|any)$/i.test(text)) throw invalidValue("local or any");
		return /^local$/i.test(text) ? "local" : undefined;
	},
	worksWithTcp: true,
	describe: () => "prefer local instances",
};
