import type { Rates } from "../../api/situation.ts";

/** Formats the requests per second, with one decimal place only below 10. */
export function formatRate({ RequestsPerSecond: requests }: Rates): string {
	return requests.toLocaleString("en", { maximumFractionDigits: requests < 10 ? 1 : 0 });
}

/** Formats the percentage of requests that fail: `3.2%`. */
export function formatErrorRate({ RequestsPerSecond: requests, ErrorsPerSecond: errors }: Rates): string {
	return `${errors === 0 ? 0 : Number(((100 * errors) / Math.max(requests, errors)).toFixed(1))}%`;
}
