import { expect, it } from "vitest";
import { ByteReader, ByteWriter } from "./bytes.ts";

it.each(["a", "é", "\u{10000}"])("writes texts of %s as their length and UTF-8 bytes, and reads them", (character) => {
	for (const length of [0, 1, 48, 49, 63, 64, 127, 128, 16_383, 16_384]) {
		const text = character.repeat(length);
		const writer = new ByteWriter();
		writer.text(text);
		const plain = new ByteWriter();
		plain.bytes(new TextEncoder().encode(text));
		expect(Buffer.compare(writer.take(), plain.take())).toBe(0);
		expect(new ByteReader(writer.take()).text()).toBe(text);
	}
});
