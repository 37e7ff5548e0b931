import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

export const failover: RouteOption<true> = {
	label: "FAILOVER",
	example: "true",
	meaning:
		"lets [the next instance](networking.md#several-instances) of `tcp://NAME.internal` take over when the active instance stops",
	read: parseOnOff,
	worksWithTcp: true,
	describe: () => "failover",
};
