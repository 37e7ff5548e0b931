import { encodeJson, listOf, number } from "../../lib/json/index.ts";
import { type Codec, float64, list, nullable, readConverted } from "../../lib/msgpack/index.ts";
import type { Coordinate, CoordinateRecord } from "../state/index.ts";
import { defineFields, type Form, field, plainForm, unused } from "./fields.ts";
import { recordForm, text } from "./forms.ts";
import { recordJson } from "./json.ts";
import { recordMsgpack } from "./msgpack.ts";

/** A node's coordinate as it is sent between agents. */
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

const coordinate = recordForm<Coordinate>(
	defineFields<Coordinate>()({
		vec: field("Vec", vector),
		error: field("Error", float),
		adjustment: field("Adjustment", float),
		height: field("Height", float),
	}),
);

/** A coordinate in a message, where it can be nil. */
export const coordinateMsgpack = nullable(coordinate.msgpack);
/** Decodes a coordinate. Numbers that were not given are 0. */
export const coordinateInput = coordinate.decode;

const coordinateFields = defineFields<CoordinateMessage>()({
	node: field("Node", text),
	segment: field("Segment", text),
	partition: unused("Partition", text),
	coordinate: field("Coord", {
		json: (value) => (value === null ? null : coordinate.json(value)),
		text: (value) => (value === null ? "null" : coordinate.text(value)),
		msgpack: coordinateMsgpack,
	}),
});

export const coordinateJson = recordJson<CoordinateRecord>(coordinateFields);
export const coordinatesMsgpack: Codec<readonly CoordinateMessage[] | null> = list(recordMsgpack(coordinateFields));

/** Converts the coordinate messages from another agent to records, skipping those without a coordinate. */
export function toCoordinateRecords(messages: readonly CoordinateMessage[] | null): readonly CoordinateRecord[] {
	return (messages ?? []).flatMap(({ node, segment, coordinate: sent }) =>
		sent === null ? [] : [{ node, segment, coordinate: sent }],
	);
}
