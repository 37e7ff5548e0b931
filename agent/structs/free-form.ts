import { compareUtf8 } from "../../lib/json/index.ts";
import { type Codec, type Value, type ValueShape, valueReader, writeValue } from "../../lib/msgpack/index.ts";

/** Converts msgpack values into values that JSON can represent: bytes become text, and big integers become numbers. */
const jsonShape: ValueShape = {
	scalar(value) {
		if (value instanceof Uint8Array) return Buffer.from(value.buffer, value.byteOffset, value.length).toString("utf8");
		return typeof value === "bigint" ? Number(value) : value;
	},
	newMap: () => ({}),
};

/** The codec for settings with arbitrary content. */
export const freeForm: Codec<Value> = { zero: null, write: writeValue, read: valueReader(jsonShape) };

/** Like `freeForm`, but sorts keys when it reads them, because Go sends maps in random order. */
export const sortedFreeForm: Codec<Value> = {
	...freeForm,
	read: valueReader({
		...jsonShape,
		finish: (map) => Object.fromEntries(Object.entries(map).sort(([a], [b]) => compareUtf8(a, b))),
	}),
};
