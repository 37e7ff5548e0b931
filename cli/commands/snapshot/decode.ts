import { type Encodable, encodeJson } from "../../../lib/json/index.ts";
import type { Value } from "../../../lib/msgpack/index.ts";
import { requireArguments, simpleCommand } from "../../command.ts";
import { consulRecords } from "./consul-records.ts";
import { readSnapshot } from "./read-snapshot.ts";
import { decodeRecord, isDiscoState, stateRecords } from "./state-records.ts";

export const snapshotDecode = simpleCommand({
	usage: "FILE",
	about: `Print the contents of a disco or Consul snapshot file as JSON lines: first the header, then one line per record. KV values
are base64-encoded. The command does not contact an agent.`,
	examples: [
		"disco snapshot decode backup.snap | jq -r 'select(.Type == \"kv\").Data.Key'",
		'disco snapshot decode backup.snap | grep \'"Type":"service"\'',
	],
	flags: {},
	async run({ rest }, io) {
		requireArguments(rest, 1, 1, "one FILE");
		const { meta, state } = await readSnapshot(rest[0] ?? "");

		const printRecord = (Type: string, Data: unknown) => io.stdout(`${encodeJson({ Type, Data } as Encodable)}\n`);
		printRecord("SnapshotHeader", meta);
		if (isDiscoState(state)) for (const record of stateRecords(state)) printRecord(record.name, decodeRecord(record));
		else for (const { name, value } of consulRecords(state)) printRecord(name, toEncodable(value));
		return 0;
	},
});

/**
 * Consul's msgpack encodes both text and binary data as raw bytes. These fields are binary, and are printed in base64.
 * All others are decoded as text.
 */
const byteFields = new Set(["Value", "Peers", "Payload"]);

/** Converts a msgpack value so that it can be printed as JSON. `field` is the name of the field that contains it. */
function toEncodable(value: Value, field = ""): Encodable {
	if (value instanceof Uint8Array) {
		const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
		return byteFields.has(field) ? bytes.toString("base64") : bytes.toString("utf8");
	}
	if (Array.isArray(value)) return value.map((each: Value) => toEncodable(each, field));
	if (typeof value !== "object" || value === null) return value as Encodable;
	return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, toEncodable(each, name)]));
}
