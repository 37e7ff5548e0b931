import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

export const balance: RouteOption<true> = {
	label: "BALANCE",
	example: "true",
	meaning: "lets `tcp://NAME.internal` use [all healthy instances](networking.md#several-instances) instead of one",
	read: parseOnOff,
	worksWithTcp: true,
	describe: () => "balance",
};
