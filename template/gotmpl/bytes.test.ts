import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { byteAt, byteLength, bytesOfText, bytesToText, compareTexts, joinTexts, sliceBytes } from "./bytes.ts";

const bytes = fc.uint8Array({ maxLength: 12 });
/** Any well-formed text; fast-check's own `unit: "binary"` takes seconds to set up. */
const text = fc
	.array(
		fc.integer({ min: 0, max: 0x10ffff }).filter((code) => code < 0xd800 || code > 0xdfff),
		{ maxLength: 12 },
	)
	.map((codes) => String.fromCodePoint(...codes));

describe("texts as bytes", () => {
	it("are equal to UTF-8 for valid text", () => {
		fc.assert(
			fc.property(text, (value) => {
				expect(bytesOfText(value)).toEqual(new Uint8Array(Buffer.from(value)));
				expect(byteLength(value)).toBe(Buffer.byteLength(value));
				expect(bytesToText(bytesOfText(value))).toBe(value);
			}),
		);
	});

	it("keep all bytes", () => {
		fc.assert(
			fc.property(bytes, (value) => {
				expect(bytesOfText(bytesToText(value))).toEqual(value);
			}),
		);
	});

	it("keep valid text next to a byte that is not UTF-8", () => {
		fc.assert(
			fc.property(text, (value) => {
				expect(bytesToText(Buffer.concat([Buffer.from(value), Buffer.of(0xff)]))).toBe(`${value}\udcff`);
			}),
		);
	});

	it("can be split anywhere and joined again", () => {
		fc.assert(
			fc.property(text, fc.nat(20), (value, at) => {
				const cut = Math.min(at, byteLength(value));
				const halves = [sliceBytes(value, 0, cut), sliceBytes(value, cut, byteLength(value))];
				expect(joinTexts(halves)).toBe(value);
				if (cut < byteLength(value)) expect(byteAt(value, cut)).toBe(bytesOfText(value)[cut]);
			}),
		);
	});

	it("are compared by bytes", () => {
		fc.assert(
			fc.property(bytes, bytes, (a, b) => {
				expect(Math.sign(compareTexts(bytesToText(a), bytesToText(b)))).toBe(Buffer.compare(a, b));
			}),
		);
	});
});
