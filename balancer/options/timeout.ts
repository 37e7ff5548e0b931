import { formatDuration } from "../../lib/duration.ts";
import type { RouteOption } from "./option.ts";
import template from "./timeout.ctmpl";
import { invalidValue, parseSeconds } from "./values.ts";

export const timeout: RouteOption<number> = {
	label: "TIMEOUT",
	example: "30s",
	meaning:
		"returns 504 if the instance is silent for this long (default: 1 h; at most 24 h). With HAProxy, WebSockets stay open",
	read(text) {
		const seconds = parseSeconds(text);
		if (!(seconds >= 1 && seconds <= 24 * 3600)) throw invalidValue("a duration from 1s to 24h, such as 30s");
		return seconds;
	},
	describe: (seconds) => `timeout ${formatDuration(seconds * 1000)}`,
	fields: (TimeoutSeconds = 0) => ({ TimeoutSeconds }),
	template,
};
