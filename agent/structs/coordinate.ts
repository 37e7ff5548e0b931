import { encodeJson, listOf, number } from "../../lib/json/index.ts";
import { type Codec, float64, list, nullable, readConverted } from "../../lib/msgpack/index.ts";
import type { Coordinate, CoordinateRecord } from "../state/index.ts";
import { defineFields, type Form, field, plainForm, unused } from "./fields.ts";
import { recordForm, text } from "./forms.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";

/** A node's network coordinate as it is sent between agents. Unlike in a stored record, the coordinate can be null. */
export interface CoordinateMessage extends Omit<CoordinateRecord, "coordinate"> {
	readonly coordinate: Coordinate | null;
}

const float = plainForm(float64, { decode: number });
const floats = list(float64);
const vector: Form<readonly number[]> = {
	json: (value) => value,
	text: encodeJson,
	decode: listOf(number),
	msgpack: { zero: [], write: floats.write, read: readConverted(floats, (all) => all ?? []) },
};

const coordinateForm = recordForm<Coordinate>(
	defineFields<Coordinate>()({
		vec: field("Vec", vector),
		error: field("Error", float),
		adjustment: field("Adjustment", float),
		height: field("Height", float),
	}),
);

/** Encodes a coordinate in a message between agents, where it can be null. */
export const coordinateMsgpack = nullable(coordinateForm.msgpack);
/** Decodes a coordinate from a request. Numbers that the request omits are 0. */
export const coordinateInput = coordinateForm.decode;

const coordinateFields = defineFields<CoordinateMessage>()({
	node: field("Node", text),
	segment: field("Segment", text),
	partition: unused("Partition", text),
	coordinate: field("Coord", {
		json: (value) => (value === null ? null : coordinateForm.json(value)),
		text: (value) => (value === null ? "null" : coordinateForm.text(value)),
		msgpack: coordinateMsgpack,
	}),
});

export const coordinateJson = recordJson<CoordinateRecord>(coordinateFields);
export const coordinatesMsgpack: Codec<readonly CoordinateMessage[] | null> = list(recordMsgpack(coordinateFields));

/** Converts the coordinate messages from another agent to records, skipping those without a coordinate. */
export function toCoordinateRecords(messages: readonly CoordinateMessage[] | null): readonly CoordinateRecord[] {
	return (messages ?? []).flatMap(({ node, segment, coordinate }) =>
		coordinate === null ? [] : [{ node, segment, coordinate }],
	);
}
