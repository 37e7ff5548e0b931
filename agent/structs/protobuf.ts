import type { Fields } from "./fields.ts";

/** The name of the nested message that holds a record's two indexes. */
const raftIndexMessage = "RaftIndex";

/** The protobuf form of a record. */
export interface RecordProtobuf<Item> {
	/** The fields of the message, each as `name: "type number"`. */
	readonly message: Readonly<Record<string, string>>;
	/** Returns a record in the form that the encoder of this message expects. */
	convert(item: Item): Readonly<Record<string, unknown>>;
}

/**
 * Returns the protobuf form of records with these fields. `raftIndexNumber` is the field number of the nested message
 * with the record's indexes. Without it, the indexes are left out.
 */
export function recordProtobuf<Item>(fields: Fields, raftIndexNumber?: number): RecordProtobuf<Item> {
	const columns = Object.entries(fields).flatMap(([property, { name, form, protobuf: number }]) =>
		number === undefined || form.protobuf === undefined ? [] : [{ property, name, number, ...form.protobuf }],
	);
	const message = Object.fromEntries(columns.map(({ name, type, number }) => [name, `${type} ${number}`]));

	return {
		message:
			raftIndexNumber === undefined
				? message
				: { ...message, [raftIndexMessage]: `${raftIndexMessage} ${raftIndexNumber}` },
		convert(item) {
			const record = item as Readonly<Record<string, unknown>>;
			const converted: Record<string, unknown> = {};

			for (const { property, name, convert } of columns) {
				const value = record[property];
				if (value === undefined || value === null) continue;
				converted[name] = convert === undefined ? value : convert(value);
			}

			if (raftIndexNumber !== undefined) {
				converted[raftIndexMessage] = { CreateIndex: record["createIndex"], ModifyIndex: record["modifyIndex"] };
			}
			return converted;
		},
	};
}
