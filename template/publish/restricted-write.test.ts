import fs, {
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
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { writeAfterRestricting } from "./restricted-write.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-restricted-"));
});
afterEach(() => {
	vi.restoreAllMocks();
	syncBuiltinESMExports();
	rmSync(dir, { recursive: true });
});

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

function createPublicFile() {
	const path = join(dir, "file");
	writeFileSync(path, "public");
	chmodSync(path, 0o644);
	return { path, old: statSync(path) };
}

test.each([
	["user", { uid: 54_321 }],
	["group", { gid: 54_321 }],
])("a file that gets another %s is replaced, and keeps the rest of its ownership", (_, owner) => {
	const { path, old } = createPublicFile();
	// Only root may give a file away.
	const chown = vi.spyOn(fs, "fchownSync").mockReturnValue();
	syncBuiltinESMExports();
	const change = { content: Buffer.from("new"), append: false, mode: 0o644, uid: undefined, gid: undefined, ...owner };

	writeAfterRestricting(path, change);
	writeAfterRestricting(join(dir, "created"), change);
	write("plain", 0o644);

	expect(statSync(path).ino).not.toBe(old.ino);
	const { uid, gid } = { uid: old.uid, gid: old.gid, ...owner };
	expect(chown.mock.calls.map(([, uid, gid]) => ({ uid, gid }))).toEqual([
		{ uid: -1, gid },
		{ uid, gid: -1 },
		{ uid: -1, gid: -1, ...owner },
	]);
});

test("a process that may only give files away sets the mode first", () => {
	vi.spyOn(fs, "fchownSync").mockImplementation((_file, uid) => {
		if (uid === -1) return;
		vi.spyOn(fs, "fchmodSync").mockImplementation(() => {
			throw Object.assign(new Error("EPERM"), { code: "EPERM" });
		});
		syncBuiltinESMExports();
	});
	syncBuiltinESMExports();

	const path = join(dir, "file");
	writeAfterRestricting(path, { content: Buffer.from("new"), append: false, mode: 0o640, uid: 54_321, gid: 54_321 });
	expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777]).toEqual(["new", 0o640]);
});

test.each([
	["EBUSY", undefined, "new", 0o600],
	["ENOSPC", "ENOSPC", "public", 0o644],
])("after a replacement fails with %s, no temporary file remains", (code, thrown, content, mode) => {
	const { path } = createPublicFile();
	vi.spyOn(fs, "renameSync").mockImplementation(() => {
		throw Object.assign(new Error(code), { code });
	});
	syncBuiltinESMExports();

	if (thrown === undefined) write("file", 0o600);
	else expect(() => write("file", 0o600)).toThrow(thrown);
	expect([readFileSync(path, "utf8"), statSync(path).mode & 0o777, readdirSync(dir)]).toEqual([
		content,
		mode,
		["file"],
	]);
});

test("the file has its new mode before it has its new content, and keeps its setuid bit", () => {
	const modes: number[] = [];
	vi.spyOn(fs, "writeFileSync").mockImplementation((file) => {
		modes.push(fs.fstatSync(file as number).mode & 0o7777);
		// The kernel does this unless root writes.
		fs.fchmodSync(file as number, 0o750);
	});
	syncBuiltinESMExports();

	write("file", 0o4750);
	expect([...modes, statSync(join(dir, "file")).mode & 0o7777]).toEqual([0o4750, 0o4750]);
});
