import { formatDuration } from "../../lib/duration.ts";
import { durationMs, encodeJson } from "../../lib/json/index.ts";
import { i64 } from "../../lib/msgpack/index.ts";
import type { Form } from "./fields.ts";

const nanosecondsPerMs = 1e6;

/** A duration that is stored in milliseconds in records, but sent in nanoseconds in responses and messages. */
export const nanoseconds: Form<number> = {
	json: toNanoseconds,
	text: (ms) => encodeJson(toNanoseconds(ms)),
	decode: durationMs,
	msgpack: {
		zero: 0,
		write: (writer, ms) => writer.integer(toNanoseconds(ms)),
		read: (reader) => i64.read(reader) / nanosecondsPerMs,
	},
};

/** Like `nanoseconds`, but responses use a string such as `10s`. */
export const durationText: Form<number> = {
	...nanoseconds,
	json: formatDuration,
	text: (ms) => encodeJson(formatDuration(ms)),
};

function toNanoseconds(ms: number): number {
	return Math.round(ms * nanosecondsPerMs);
}
