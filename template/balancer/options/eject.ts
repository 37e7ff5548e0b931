import type { RouteOption } from "./option.ts";
import { onOrOff } from "./values.ts";

export const eject: RouteOption<false> = {
	label: "EJECT",
	example: "false",
	meaning: "turns outlier ejection off, which leaves plain round robin",
	read: (text) => (onOrOff(text) ? undefined : false),
	worksWithTcp: true,
	describe: () => "no outlier ejection",
};
