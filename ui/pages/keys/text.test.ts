import { expect, it } from "vitest";
import { decodeUtf8, displayText, hexDump } from "./text.ts";

it("reads text with all its bytes", () => {
	const text = "\uFEFFport: 80\r\nü";
	expect(decodeUtf8(new TextEncoder().encode(text))).toBe(text);
	expect(decodeUtf8(new Uint8Array([0xff, 0x41]))).toBeUndefined();
});

it("shows other values in hex", () => {
	expect(displayText(new Uint8Array([0xff, 0x41, 0x0a]))).toBe(
		"000000  ff 41 0a                                         .A.",
	);
	expect(hexDump(new Uint8Array(5_000)).split("\n").at(-1)).toBe("… and 904 more bytes (checksum 7d026765)");
});
