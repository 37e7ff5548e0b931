import { describe, expect, it } from "vitest";
import { decodeText, quoteText, showInvisible } from "./index.ts";

const utf16 = (text: string) => new Uint8Array(Buffer.from(text, "utf16le"));
const swap = (bytes: Uint8Array) => new Uint8Array(Buffer.from(bytes).swap16());
const bytes = (text: string) => new Uint8Array(Buffer.from(text, "latin1"));

describe("decodeText", () => {
	const text = 'name = "Zürich"\nport = 8080\n';
	it.each([
		["UTF-8", Buffer.from(text)],
		["a byte-order mark", Buffer.from(`\ufeff${text}`)],
		["UTF-16", utf16(`\ufeff${text}`)],
		["UTF-16, big-endian", swap(utf16(`\ufeff${text}`))],
		["Windows line ends", Buffer.from(text.replaceAll("\n", "\r\n"))],
	])("reads %s", (_name, content) => {
		expect(decodeText(content, "f")).toBe(text);
	});

	it("keeps a replacement character that the file contains", () => {
		expect(decodeText(Buffer.from("a\ufffd"), "f")).toBe("a\ufffd");
		expect(decodeText(utf16("\ufeffa\ufffd"), "f")).toBe("a\ufffd");
	});

	it("keeps Windows line ends on request, and carriage returns inside of lines", () => {
		expect(decodeText(bytes("a\r\nb\rc"), "f")).toBe("a\nb\rc");
		expect(decodeText(bytes("# a\rb\r"), "f")).toBe("# a\nb\n");
		expect(decodeText(bytes("a\r\nb"), "f", { lineEnds: "keep" })).toBe("a\r\nb");
		expect(decodeText(new Uint8Array(), "f")).toBe("");
	});

	it.each([
		["Latin-1", bytes("a\nb\nZ\xfcrich"), "f.hcl, line 3: not UTF-8 text; save it as UTF-8"],
		["Latin-1 that begins like UTF-8", bytes("\xc3\xa9 caf\xe9s"), "f.hcl, line 1: not UTF-8 text"],
		["a cut character", bytes("a\xc3"), "f.hcl, line 1: not UTF-8 text"],
		["zero bytes", new Uint8Array(512), "f.hcl: the file contains only zero bytes"],
		["a zero byte", bytes("abc\nabc\0abc"), "f.hcl, line 2: zero byte"],
		["half of a UTF-16 character", bytes("\xff\xfea\0b"), "f.hcl, line 1: not UTF-8 text"],
		["UTF-16 without a mark", utf16(text), "f.hcl, line 1: zero byte (UTF-16 without a byte-order mark"],
		["UTF-16 without a mark, big-endian", swap(utf16(text)), "UTF-16 without a byte-order mark"],
		["UTF-32", bytes("\xff\xfe\0\0a\0\0\0"), "UTF-32"],
	])("refuses %s", (_name, content, message) => {
		expect(() => decodeText(content, "f.hcl")).toThrow(message);
	});
});

describe("messages", () => {
	it("show what cannot be seen", () => {
		expect(showInvisible('"\ufeff8080\r"\n\tzero\u200bwidth \u001b[31m')).toBe(
			'"\\ufeff8080\\r"\n\tzero\\u200bwidth \\x1b[31m',
		);
		expect(showInvisible("Zürich 東京 🙂 \ud800")).toBe("Zürich 東京 🙂 \\ud800");
	});

	it("quote a value", () => {
		expect(quoteText('a "b"\\\n')).toBe('"a \\"b\\"\\\\\\n"');
	});
});
