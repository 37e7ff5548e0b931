import { expect, it } from "vitest";
import {
	type Codec,
	decode,
	list,
	mapOf,
	nullable,
	Reader,
	readConverted,
	readInSteps,
	readValue,
	recordOf,
	string,
	struct,
	type Value,
	Writer,
	writeValue,
} from "./index.ts";

const texts = Array.from({ length: 50_000 }, (_, at) => `t${at}`);
const tagged = struct({ Tags: list(string) });

function encoded(value: Value): Uint8Array {
	const writer = new Writer(1024);
	writeValue(writer, value);
	return writer.finish();
}

/** Returns the value, and the largest number of bytes read in one step. */
function decodeInSteps(codec: Pick<Codec<unknown>, "read">, bytes: Uint8Array) {
	const reader = new Reader(bytes);
	const steps = readInSteps(codec, reader);
	for (let stepBytes = 0; ; ) {
		const from = reader.offset;
		const step = steps.next();
		stepBytes = Math.max(stepBytes, reader.offset - from);
		if (step.done === true) return { value: step.value, stepBytes, leftBytes: reader.leftBytes };
	}
}

it.each<[string, Codec<unknown>, Value]>([
	["a list", list(string), texts],
	["one long element among short ones", list(tagged), [{ Tags: ["a"] }, { Tags: texts }, null, { Tags: ["b"] }]],
	["a member of a map", mapOf(nullable(tagged)), { a: null, b: { Tags: texts } }],
	["a record", recordOf(string), Object.fromEntries([...texts, "__proto__"].map((text) => [text, "x"]))],
	["an unknown field", tagged, { Other: [texts], Tags: ["a"] }],
	["a converted value", { ...tagged, read: readConverted(tagged, ({ Tags }) => Tags?.length) }, { Tags: texts }],
	["a value of any type", { ...tagged, read: readValue }, { a: [1, { b: texts }] }],
])("pauses in %s, and reads the same as without pauses", (_, codec, value) => {
	const bytes = encoded(value);
	const read = decodeInSteps(codec, bytes);
	expect(read.value).toEqual(decode(codec, bytes));
	expect(read.leftBytes).toBe(0);
	expect(read.stepBytes).toBeLessThan(64 * 1024);
});

it("reports a message that ends too early, and one of another type", () => {
	const bytes = encoded([{ Tags: texts }]);
	expect(() => decodeInSteps(list(tagged), bytes.subarray(0, -1))).toThrow(
		expect.objectContaining({ code: "MSGPACK_TRUNCATED" }),
	);
	expect(() => decodeInSteps(list(string), encoded([...texts, 1]))).toThrow(
		expect.objectContaining({ code: "MSGPACK_INVALID" }),
	);
});
