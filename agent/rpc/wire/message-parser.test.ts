import { expect, test } from "vitest";
import { argumentParser, messageParser } from "./message-parser.ts";

const codec = { read: () => "read" };

/** Returns a MessagePack list with copies of a value of one byte. */
function listOf(count: number, byte: number): Buffer {
	const list = Buffer.alloc(5 + count, byte).fill(0xdd, 0, 1);
	list.writeUInt32BE(count, 1);
	return list;
}

test("a header with too many values is not decoded", () => {
	expect(messageParser(codec)(listOf(10, 1), 0)).toMatchObject({ value: "read" });
	expect(() => messageParser(codec)(listOf(4_097, 1), 0)).toThrow("more than 4096 values");
});

test.each([
	[524_289, "values", 1],
	[65_537, "maps", 0x80],
])("a request with %i %s is not decoded", (count, noun, byte) => {
	const refusal = { message: expect.stringContaining(`${count - 1} ${noun}`) };
	expect(argumentParser(codec)(listOf(count, byte), 0)).toMatchObject({ value: { refusal } });
});
