import type { Rates } from "../../api/situation.ts";

/** Returns the requests per second, with a decimal only if they are few. */
export function rate({ RequestsPerSecond: requests }: Rates): string {
	return requests.toLocaleString("en", { maximumFractionDigits: requests < 10 ? 1 : 0 });
}

/** Returns the share of the requests that fail: `3.2%`. */
export function errorShare({ RequestsPerSecond: requests, ErrorsPerSecond: errors }: Rates): string {
	return `${errors === 0 ? 0 : Number(((100 * errors) / Math.max(requests, errors)).toFixed(1))}%`;
}
