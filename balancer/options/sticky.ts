import type { RouteOption } from "./option.ts";
import template from "./sticky.ctmpl";
import { parseOnOff } from "./values.ts";

export const sticky: RouteOption<true> = {
	label: "STICKY",
	example: "true",
	meaning: "enables sticky sessions with a cookie",
	read: parseOnOff,
	describe: () => "sticky",
	fields: (isOn) => ({ Sticky: isOn === true }),
	template,
};
