import { DiscoError } from "../../lib/errors.ts";
import { type Decoder, text, withSchema } from "../../lib/json/index.ts";
import { bytes, decodeTime, encodeTime, readConverted } from "../../lib/msgpack/index.ts";
import { type Form, shapedForm } from "./fields.ts";

/** Go's zero time, which stands for "never", in milliseconds since the Unix epoch. */
export const zeroTimeMs = -62_135_596_800_000;

/** Encodes a time for messages between agents. */
export function encodeTimeMs(ms: number | undefined): Uint8Array {
	return encodeTime(ms === undefined || ms === zeroTimeMs ? undefined : BigInt(Math.round(ms)) * 1_000_000n);
}

/** Reads a time from a message. Returns undefined for Go's zero time. */
export function decodeTimeMs(encoded: Uint8Array | null): number | undefined {
	const nanoseconds = encoded === null || encoded.length === 0 ? undefined : decodeTime(encoded);
	return nanoseconds === undefined ? undefined : Number(nanoseconds / 1_000_000n);
}

/** Formats a time as RFC 3339 without trailing zeros in the fraction, as Consul does. */
export function formatRfc3339(ms: number = zeroTimeMs): string {
	return new Date(ms).toISOString().replace(/\.?0+Z$/, "Z");
}

const decode: Decoder<number> = withSchema({ type: "string", description: "a time in RFC 3339" }, (value, field) => {
	const input = text(value, field);
	const isTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/.test(input);
	const ms = isTime ? Date.parse(input) : Number.NaN;
	if (!Number.isNaN(ms)) return ms;

	const message = `parsing time ${JSON.stringify(input)} as ${field}: expected a time such as 2027-01-31T12:00:00Z`;
	throw new DiscoError("JSON_FIELD_INVALID", message);
});

const read = readConverted(bytes, decodeTimeMs);

/** The form of a time that only the servers set. It has no decoder, so its value in a request is ignored. */
export const serverTime: Form<number | undefined> = shapedForm(formatRfc3339, {
	msgpack: {
		zero: undefined,
		write: (writer, ms) => bytes.write(writer, ms === undefined ? bytes.zero : encodeTimeMs(ms)),
		read,
	},
});

/** The form of a time that clients can set. Messages between agents carry null if it is absent. */
export const timeOrNull: Form<number | undefined> = shapedForm<number | undefined>(formatRfc3339, {
	decode,
	msgpack: {
		zero: undefined,
		write: (writer, ms) => (ms === undefined ? writer.nil() : bytes.write(writer, encodeTimeMs(ms))),
		read,
	},
});
