import { formatDuration } from "../../../lib/duration.ts";
import template from "./hold.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseSeconds } from "./values.ts";

export const holdSecondsDefault = 15;

export const hold: RouteOption<number> = {
	label: "HOLD",
	example: "30s",
	meaning: "sets how long a request waits for an instance (default: 15 s; at most 5 min)",
	read(text) {
		const seconds = parseSeconds(text);
		if (!(seconds >= 0 && seconds <= 300)) throw invalidValue("a duration from 0s to 5m, such as 30s");
		// The default is represented by undefined.
		return seconds === holdSecondsDefault ? undefined : seconds;
	},
	worksWithTcp: true,
	describe: (seconds) => `hold ${formatDuration(seconds * 1000)}`,
	fields: (HoldSeconds = holdSecondsDefault) => ({ HoldSeconds }),
	template,
};
