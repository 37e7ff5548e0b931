import type { RouteOption } from "./option.ts";
import { parseOnOff } from "./values.ts";

/** This option has no template lines, because routes/schemes.ts applies it by changing the route's addresses. */
export const httpsOnly: RouteOption<true> = {
	label: "HTTPS_ONLY",
	example: "true",
	meaning: "redirects an `http://` address to HTTPS instead of serving it. It is meant for sets",
	read: parseOnOff,
	rejects: "requests",
	describe: () => "HTTPS only",
};
