import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

/** The template lines for this option are in proxy/unsafe-methods.ctmpl and proxy/nginx.ctmpl. */
export const reuseConnections: RouteOption<true> = {
	label: "REUSE_CONNECTIONS",
	example: "true",
	meaning: "also sends POST and other [unsafe methods](#unsafe-methods) on reused connections, for busy APIs",
	read: parseOnOff,
	describe: () => "reuse connections",
	fields: (isOn) => ({ ReuseConnections: isOn === true }),
};
