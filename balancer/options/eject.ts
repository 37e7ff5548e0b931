import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

export const eject: RouteOption<false> = {
	label: "EJECT",
	example: "false",
	meaning: "turns outlier ejection off, which leaves plain round robin",
	// Ejection is on by default, and a default is represented by undefined.
	read: (text) => (parseOnOff(text) ? undefined : false),
	worksWithTcp: true,
	describe: () => "no outlier ejection",
};
