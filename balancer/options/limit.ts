import { formatDuration } from "../../lib/duration.ts";
import template from "./limit.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidValue, parseSeconds } from "./values.ts";

export const limit: RouteOption<{ readonly requests: number; readonly seconds: number }> = {
	label: "LIMIT",
	example: "100/10s",
	meaning: "rate-limits each client at each balancer; excess requests get 429",
	read(text) {
		// Accepts forms such as 100/10s, 10r/s and "1000 per day". A period without a number means one unit.
		const [, requests = "0", period = ""] =
			/^(\d{1,9})\s*(?:(?:r|req|requests?)\s*)?(?:\/|per )\s*(\S.*)$/i.exec(text) ?? [];
		const seconds = parseSeconds(/^\d/.test(period) ? period : `1${period}`);

		const isValid = Number(requests) >= 1 && seconds >= 1 && seconds <= 24 * 3600;
		if (isValid) return { requests: Number(requests), seconds };
		throw invalidValue("REQUESTS/TIME with a duration from 1s to 24h, such as 100/10s");
	},
	rejects: "requests",
	describe: ({ requests, seconds }) => `limit ${requests}/${formatDuration(seconds * 1000)}`,
	fields: (rate) => ({ LimitRequests: rate?.requests ?? 0, LimitSeconds: rate?.seconds ?? 0 }),
	template,
};
