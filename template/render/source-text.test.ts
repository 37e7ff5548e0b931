import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { readSourceText } from "./source-text.ts";

const dir = mkdtempSync(join(tmpdir(), "source-text-"));
afterAll(() => rmSync(dir, { recursive: true }));

function read(bytes: Buffer): string {
	writeFileSync(join(dir, "a.ctmpl"), bytes);
	return readSourceText(join(dir, "a.ctmpl"));
}

const source = '{{ key "a" }}\r\n';

it("reads UTF-16 with a byte-order mark, and keeps zero bytes inside of a template", () => {
	expect(read(Buffer.from(`\ufeff${source}`, "utf16le"))).toBe(source);
	expect(read(Buffer.from(`${source}\0`))).toBe(`${source}\0`);
});

it("refuses UTF-16 without a mark, instead of copying its actions into the output", () => {
	expect(() => read(Buffer.from(source, "utf16le"))).toThrow("without a byte-order mark");
	expect(() => read(Buffer.from(source, "utf16le").swap16())).toThrow("without a byte-order mark");
});
