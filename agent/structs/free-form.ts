import { type Codec, type Value, type ValueShape, valueReader, writeValue } from "../../lib/msgpack/index.ts";

/** Bytes become text, because JSON has no bytes, and big integers become numbers. */
export const jsonShape: ValueShape = {
	scalar(value) {
		if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length).toString("utf8");
		return typeof value === "bigint" ? Number(value) : value;
	},
	newMap: () => ({}),
};

/** Settings with any content. */
export const freeForm: Codec<Value> = { zero: null, write: writeValue, read: valueReader(jsonShape) };
