import { formatDuration, parseDurationMs } from "../../../lib/duration.ts";
import { type GoValue, goFunc, goMethod, int64Type, structType, Typed, typeOf } from "../../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "../context.ts";
import { formatTime, parseTime } from "../go-time.ts";
import { numberValue, stringValue } from "../values.ts";
import { countValue } from "./convert.ts";

/** A point in time in UTC. */
interface Time {
	readonly ms: number;
}

export const timeType = structType(
	"time.Time",
	{},
	{
		Format: goMethod("func(string) string", ({ ms }: Time, layout: string) => formatTime(ms, layout)),
		Unix: goMethod("func() int64", ({ ms }: Time) => Math.floor(ms / 1000)),
		Year: goMethod("func() int", ({ ms }: Time) => new Date(ms).getUTCFullYear()),
		Day: goMethod("func() int", ({ ms }: Time) => new Date(ms).getUTCDate()),
		Hour: goMethod("func() int", ({ ms }: Time) => new Date(ms).getUTCHours()),
		Minute: goMethod("func() int", ({ ms }: Time) => new Date(ms).getUTCMinutes()),
		Second: goMethod("func() int", ({ ms }: Time) => new Date(ms).getUTCSeconds()),
		MarshalJSON: goMethod(
			"func() string",
			({ ms }: Time) => `"${formatTime(ms, "2006-01-02T15:04:05.999999999Z07:00")}"`,
		),
		String: goMethod("func() string", ({ ms }: Time) => formatTime(ms, "2006-01-02 15:04:05 -0700 MST")),
	},
);

const types = { "time.Time": timeType };
/** Go's zero time: midnight on January 1 of year 1. */
const zeroTimeMs = -62_135_596_800_000;

/**
 * Returns the functions for times and durations. They do not include sprig's `now` and `date` (see
 * test/conformance/template/FUNCTIONS.md).
 */
export function sprigDateFunctions({ nowMs }: FunctionContext): FunctionFamily {
	const toDate = goFunc("func(string, string) (time.Time, error)", parseTimeOrThrow, types);
	const modify = goFunc(
		"func(string, time.Time) (time.Time, error)",
		(duration: string, time: Time) => ({ ms: time.ms + parseDurationMs(duration, "time") }),
		types,
	);

	return {
		mustToDate: toDate,
		toDate: goFunc(
			"func(string, string) time.Time",
			(layout: string, text: string) => {
				try {
					return parseTimeOrThrow(layout, text);
				} catch {
					return { ms: zeroTimeMs };
				}
			},
			types,
		),
		mustDateModify: modify,
		must_date_modify: modify,
		unixEpoch: goFunc("func(time.Time) string", ({ ms }: Time) => String(Math.floor(ms / 1000)), types),

		ago: goFunc("func(any) string", (date: GoValue) =>
			formatDuration(Math.trunc((nowMs() - toEpochMs(date, nowMs())) / 1000) * 1000),
		),
		duration: goFunc("func(any) string", (seconds: GoValue) => formatDuration(toSeconds(seconds) * 1000)),
		durationRound: goFunc("func(any) string", (duration: GoValue) =>
			formatLargestUnit(toDurationMs(duration, nowMs())),
		),
	};
}

/**
 * Converts a value to a number of seconds. As in sprig, only strings and int64 values are accepted. An int, such as a
 * plain number in the template, counts as 0.
 */
function toSeconds(value: GoValue): number {
	const text = stringValue(value);
	if (text !== undefined) return /^[+-]?\d+$/.test(text) ? Number(text) : 0;
	return typeOf(value) === int64Type ? countValue(value) : 0;
}

function parseTimeOrThrow(layout: string, text: string): Time {
	const ms = parseTime(layout, text);
	if (ms === undefined)
		throw new Error(`parsing time ${JSON.stringify(text)} as ${JSON.stringify(layout)}: cannot parse`);
	return { ms };
}

/** Converts a time, or a number of seconds since the epoch. Any other value counts as the current time. */
function toEpochMs(value: GoValue, nowMs: number): number {
	if (value instanceof Typed && value.type === timeType) return (value.raw as Time).ms;
	const seconds = numberValue(value);
	return seconds === undefined ? nowMs : Number(seconds) * 1000;
}

/** Converts a duration string, an int64 of nanoseconds, or a time (to its age). Any other value counts as 0. */
function toDurationMs(value: GoValue, nowMs: number): number {
	const text = stringValue(value);
	if (text !== undefined) {
		try {
			return parseDurationMs(text, "duration");
		} catch {
			return 0;
		}
	}

	if (value instanceof Typed && value.type === timeType) return nowMs - (value.raw as Time).ms;
	return typeOf(value) === int64Type ? Number(numberValue(value)) / 1e6 : 0;
}

/** Formats a duration with only its largest unit: `2h`, `3d`, `1y`. */
function formatLargestUnit(ms: number): string {
	const seconds = Math.abs(ms) / 1000;
	const units: readonly (readonly [string, number])[] = [
		["y", 365 * 86_400],
		["mo", 30 * 86_400],
		["d", 86_400],
		["h", 3600],
		["m", 60],
		["s", 1],
	];

	const unit = units.find(([, length]) => seconds >= length);
	return unit === undefined ? "0s" : `${Math.floor(seconds / unit[1])}${unit[0]}`;
}
