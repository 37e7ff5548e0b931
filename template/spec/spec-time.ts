import type { DiscoError } from "../../lib/errors.ts";

const rfc3339 = /^(\d{4}-\d\d-(\d\d))(?:[Tt ]\d\d:\d\d:\d\d(?:\.\d+)?(?:[Zz]|[+-]\d\d:\d\d))?$/;

/**
 * Parses a spec's `time` into milliseconds. The text must be an RFC 3339 time with a time zone, or a date, which means
 * midnight UTC. This gives a spec the same result on every machine.
 */
export function parseSpecTime(text: string, invalid: (reason: string) => DiscoError): number {
	const [, date = "", day = ""] = rfc3339.exec(text) ?? [];
	const timeMs = date === "" ? Number.NaN : Date.parse(text.replace(" ", "T").toUpperCase());

	// Check that the day exists, because JavaScript accepts the 30th of February and treats it as the 1st or 2nd of
	// March.
	const isRealDay = !Number.isNaN(timeMs) && new Date(date).getUTCDate() === Number(day);
	if (isRealDay) return timeMs;
	throw invalid(`time "${text}" is not an RFC 3339 time with a time zone, such as 2024-05-06T07:08:09Z`);
}
