import { DiscoError } from "./errors.ts";

/** Nanoseconds per unit of Go's duration syntax (`time.ParseDuration`). */
const unitNs: Readonly<Record<string, number>> = {
	ns: 1,
	us: 1e3,
	// Go accepts both the micro sign and the Greek letter mu.
	"\u00b5s": 1e3,
	"\u03bcs": 1e3,
	ms: 1e6,
	s: 1e9,
	m: 60e9,
	h: 3600e9,
};

/** The maximum length of a duration string. Adding up a million parts (`1s1s1s...`) would block the event loop. */
const lengthMax = 65_536;

/**
 * Parses a Go duration (`10s`, `1m30s`, `1.5h`, `-2ms`, `0`) into milliseconds, keeping fractions. Returns undefined if
 * the string is not a duration.
 */
export function tryParseDurationMs(text: string): number | undefined {
	if (text.length > lengthMax) return undefined;

	const unsigned = text.replace(/^[+-]/, "");
	if (unsigned === "0") return 0;
	if (!/^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|\u00b5s|\u03bcs|ms|s|m|h))+$/.test(unsigned)) return undefined;

	let totalNs = 0;
	for (const [, amount, unit] of unsigned.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/g)) {
		totalNs += Number(amount) * (unitNs[unit ?? ""] ?? 0);
	}
	return ((text.startsWith("-") ? -1 : 1) * totalNs) / 1e6;
}

/**
 * Like `tryParseDurationMs`, but throws `DURATION_INVALID`. `origin` is the name of the field or flag, for the message.
 */
export function parseDurationMs(text: string, origin: string): number {
	const parsedMs = tryParseDurationMs(text);
	if (parsedMs === undefined) {
		throw new DiscoError(
			"DURATION_INVALID",
			`${origin}: "${text}" is not a duration; use a value such as 10s, 1m30s or 500ms`,
		);
	}
	return parsedMs;
}

/** Formats a duration as Go does (`time.Duration.String`): `1m30s`, `1.5s`, `10ms`, `0s`. */
export function formatDuration(durationMs: number): string {
	const totalNs = Math.round(Math.abs(durationMs) * 1e6);
	if (totalNs === 0) return "0s";

	const sign = durationMs < 0 ? "-" : "";
	if (totalNs < 1e3) return `${sign}${totalNs}ns`;
	if (totalNs < 1e6) return `${sign}${formatDecimal(totalNs / 1e3)}\u00b5s`;
	if (totalNs < 1e9) return `${sign}${formatDecimal(totalNs / 1e6)}ms`;

	const hours = Math.floor(totalNs / 3600e9);
	const minutes = Math.floor((totalNs % 3600e9) / 60e9);
	const seconds = formatDecimal((totalNs % 60e9) / 1e9);
	if (hours > 0) return `${sign}${hours}h${minutes}m${seconds}s`;
	if (minutes > 0) return `${sign}${minutes}m${seconds}s`;
	return `${sign}${seconds}s`;
}

/** Formats a number with at most nine decimals and no trailing zeros. */
function formatDecimal(value: number): string {
	return value.toFixed(9).replace(/\.?0+$/, "");
}

/** Formats a duration in the largest unit that fits into it at least twice, such as "90 minutes" or "3 hours". */
export function describeDuration(ms: number): string {
	const units = [
		[86_400_000, "days"],
		[3_600_000, "hours"],
		[60_000, "minutes"],
	] as const;

	const [size, unit] = units.find(([unitMs]) => ms >= 2 * unitMs) ?? [1_000, "seconds"];
	return `${Math.round(ms / size)} ${unit}`;
}

/** Formats a duration in a single unit, rounded down, such as `12 min`. Returns a dash for NaN. */
export function formatAge(ms: number): string {
	if (Number.isNaN(ms)) return "-";
	const minutes = Math.floor(ms / 60_000);
	if (minutes < 1) return `${Math.max(0, Math.floor(ms / 1_000))} s`;
	if (minutes < 120) return `${minutes} min`;
	return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / (24 * 60))} days`;
}
