import { bytes, decode, omitEmpty, string, struct, u64, Writer } from "../../../lib/msgpack/index.ts";
import type { UserEvent } from "../../endpoints/index.ts";

/** Prefix for the names of user events. Events without it are internal to Consul. */
export const userEventPrefix = "consul:event:";

/**
 * The fields of Consul's event: ID, name (`n`), payload (`p`), node, service and tag filters (`nf`, `sf`, `tf`), and
 * version (`v`).
 */
const payloadFields = struct({
	ID: string,
	n: string,
	p: omitEmpty(bytes),
	nf: omitEmpty(string),
	sf: omitEmpty(string),
	tf: omitEmpty(string),
	v: u64,
});

/**
 * Encodes a user event for gossip. It is written by hand, because this is the only message for which Consul uses the
 * newer msgpack formats (`bin` and `str 8`). Empty fields are omitted.
 */
export function encodeUserEvent(event: UserEvent): { readonly name: string; readonly payload: Uint8Array } {
	const writer = new Writer();
	const texts = [
		["ID", event.id],
		["n", event.name],
		["nf", event.nodeFilter],
		["sf", event.serviceFilter],
		["tf", event.tagFilter],
	] as const;
	const present = texts.filter(([, text]) => text !== "");
	const hasPayload = event.payload.length > 0;

	// The map has the non-empty texts, the version, and possibly the payload. Its keys are written in sorted order.
	writer.map(present.length + (hasPayload ? 2 : 1));
	for (const key of ["ID", "n", "nf", "p", "sf", "tf", "v"] as const) {
		if (key === "v") {
			writer.string("v");
			writer.integer(event.version);
		} else if (key === "p") {
			if (!hasPayload) continue;
			writer.string("p");
			writer.bin(event.payload);
		} else {
			const text = present.find(([name]) => name === key)?.[1];
			if (text === undefined) continue;
			writer.string(key);
			writeModernString(writer, text);
		}
	}

	return { name: `${userEventPrefix}${event.name}`, payload: writer.finish() };
}

/** Decodes a user event. Returns undefined for other events and for those that cannot be decoded. */
export function decodeUserEvent(name: string, payload: Uint8Array, lamportTime: number): UserEvent | undefined {
	if (!name.startsWith(userEventPrefix)) return undefined;

	try {
		const { ID, n, p, nf, sf, tf, v } = decode(payloadFields, payload);
		// The ID must be a UUID, because the index of the event list is computed from it.
		if (!/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i.test(ID)) return undefined;

		return {
			id: ID,
			name: n,
			payload: (p ?? new Uint8Array()).slice(),
			nodeFilter: nf,
			serviceFilter: sf,
			tagFilter: tf,
			version: v,
			lamportTime,
		};
	} catch {
		return undefined;
	}
}

/** Writes a string. The newer msgpack has a dedicated format (str 8) for strings of 32 to 255 bytes. */
function writeModernString(writer: Writer, text: string): void {
	const encoded = new TextEncoder().encode(text);
	if (encoded.length < 32 || encoded.length > 255) writer.raw(encoded);
	else {
		writer.appendByte(0xd9);
		writer.appendByte(encoded.length);
		writer.append(encoded);
	}
}
