import { formatDuration } from "../../lib/duration.ts";
import template from "./hold.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseSeconds } from "./values.ts";

export const holdSecondsDefault = 15;
export const holdSecondsMax = 300;

export const hold: RouteOption<number> = {
	label: "HOLD",
	example: "30s",
	meaning:
		"sets how long a request waits for an instance (default: 15 s, or until `disco deploy` is done; at most 5 min)",
	read(text) {
		const seconds = parseSeconds(text);
		if (!(seconds >= 0 && seconds <= holdSecondsMax)) throw invalidValue("a duration from 0s to 5m, such as 30s");
		// An explicit 15 s differs from the default, which a deployment extends.
		return seconds;
	},
	worksWithTcp: true,
	describe: (seconds) => `hold ${formatDuration(seconds * 1000)}`,
	fields: (HoldSeconds = holdSecondsDefault) => ({ HoldSeconds }),
	template,
};
