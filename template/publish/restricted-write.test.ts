import {
	chmodSync,
	closeSync,
	mkdtempSync,
	openSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { writeAfterRestricting } from "./restricted-write.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-restricted-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

const write = (name: string, mode: number, append = false) =>
	writeAfterRestricting(join(dir, name), { content: Buffer.from("new"), append, mode, uid: undefined, gid: undefined });

test.each([
	[0o644, 0o600, false, "new", "public"],
	[0o640, 0o600, true, "publicnew", "public"],
	[0o604, 0o600, false, "new", "public"],
	[0o644, 0o644, false, "new", "new"],
	[0o600, 0o644, true, "publicnew", "publicnew"],
])(
	"a reader that has the file open sees new content only if it keeps its access: %i to %i",
	(before, mode, append, content, seen) => {
		const path = join(dir, "file");
		writeFileSync(path, "public");
		chmodSync(path, before);
		const reader = openSync(path, "r");

		write("file", mode, append);

		expect([readFileSync(path, "utf8"), readFileSync(reader, "utf8")]).toEqual([content, seen]);
		expect([statSync(path).mode & 0o777, readdirSync(dir)]).toEqual([mode, ["file"]]);
		closeSync(reader);
	},
);

test("does not write through a symbolic link", () => {
	writeFileSync(join(dir, "target"), "old", { mode: 0o600 });
	symlinkSync("target", join(dir, "link"));

	expect(() => write("link", 0o644)).toThrow("ELOOP");
	expect(readFileSync(join(dir, "target"), "utf8")).toBe("old");
});
