import { compareUtf8 } from "../../../lib/json/index.ts";
import { type Codec, type Value, valueReader } from "../../../lib/msgpack/index.ts";
import { freeForm, jsonShape } from "../../structs/index.ts";

/** Settings with any content, whose names are sorted when they are read, because Go sends maps in random order. */
export const sortedFreeForm: Codec<Value> = {
	...freeForm,
	read: valueReader({
		...jsonShape,
		finish: (map) => Object.fromEntries(Object.entries(map).sort(([a], [b]) => compareUtf8(a, b))),
	}),
};
