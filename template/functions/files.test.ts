import { chmodSync, chownSync, closeSync, openSync, readFileSync, statSync, symlinkSync } from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { parse } from "../gotmpl/index.ts";
import type { FunctionContext } from "./context.ts";
import { fileFunctions } from "./files.ts";

function writeToFile(args: readonly string[], context: Partial<FunctionContext> = {}): string {
	const functions = new Map(Object.entries(fileFunctions({ sandboxesEffects: true, ...context } as FunctionContext)));
	const text = `{{ writeToFile ${args.map((arg) => JSON.stringify(arg)).join(" ")} }}`;
	return parse({ name: "", text, functions }).execute({ functions });
}

const writeNew = (path: string, context?: Partial<FunctionContext>) =>
	writeToFile([path, "", "", "0600", "new"], context);

it.each([
	[["new"], "new"],
	[["append newline"], "append newline"],
	[["", "new"], "new"],
	[["newline", "new"], "new\n"],
	[["append", "new"], "oldnew"],
	[["append,newline", "new"], "oldnew\n"],
])("the flags and content %j turn the text old into %j", (rest, expected) => {
	const dir = scratchDir({ file: "old" });
	expect(writeToFile([dir.path("file"), "", "", "0600", ...rest])).toBe("");
	expect(dir.read("file")).toBe(expected);
});

it.each(["600", "0666", "4700"])("new and existing files get exactly the mode %s", (mode) => {
	const dir = scratchDir({ existing: "old" });
	for (const name of ["existing", "new/file"]) {
		writeToFile([dir.path(name), "", "", mode, "new"]);
		expect(statSync(dir.path(name)).mode & 0o7777).toBe(Number.parseInt(mode, 8));
	}
	expect(statSync(dir.path("new")).mode & 0o022).toBe(0);
});

it.each([
	[["", "", "0600"], "got 4"],
	[["", "", "0600", "append", "new", "more"], "got 7"],
	...["", "0608", "rw600", "600x"].map((mode): [string[], string] => [["", "", mode, "new"], "invalid syntax"]),
	[["no-such-user", "", "0600", "new"], "unknown user"],
	[["", "no-such-group", "0600", "new"], "unknown group"],
])("the arguments %j are refused before the file changes", (args, reason) => {
	const dir = scratchDir({ file: "old" });
	expect(() => writeToFile([dir.path("file"), ...args])).toThrow(reason);
	expect(dir.read("file")).toBe("old");
});

it.each([
	["4321", ""],
	["", "8765"],
	["4321", "8765"],
])("sets the user %j and the group %j, which only root may do", (user, group) => {
	const path = scratchDir({ file: "old" }).path("file");
	const { uid, gid } = statSync(path);
	const write = () => writeToFile([path, user, group, "0600", "new"]);

	if (uid !== 0) return expect(write).toThrow("EPERM");
	write();
	expect(statSync(path)).toMatchObject({ uid: Number(user || uid), gid: Number(group || gid) });
});

it.each([
	{ before: 0o644, flags: "", visible: "old", after: "secret" },
	{ before: 0o640, flags: "append", visible: "old", after: "oldsecret" },
	// A container that has mounted the file follows it in the same way as this reader.
	{ before: 0o600, flags: "", visible: "secret", after: "secret" },
	{ before: 0o600, flags: "append", visible: "oldsecret", after: "oldsecret" },
])("a reader who has opened the file earlier sees $visible, with %j", ({ before, flags, visible, after }) => {
	const dir = scratchDir({ file: "old" });
	chmodSync(dir.path("file"), before);
	const reader = openSync(dir.path("file"), "r");
	onTestFinished(() => closeSync(reader));

	writeToFile([dir.path("file"), "", "", "0600", flags, "secret"]);
	expect([readFileSync(reader, "utf8"), dir.read("file"), dir.list()]).toEqual([visible, after, ["file"]]);
});

it("a file that is replaced keeps its owner", () => {
	const path = scratchDir({ file: "old" }).path("file");
	chmodSync(path, 0o644);
	if (process.getuid?.() === 0) chownSync(path, 4321, 8765);
	const { uid, gid } = statSync(path);

	writeNew(path);
	expect(statSync(path)).toMatchObject({ uid, gid });
});

it.each(["file-link", "dir-link/file", "broken-link"])("does not write through %s", (name) => {
	const dir = scratchDir({ "real/file": "old" });
	const links = { "file-link": "real/file", "dir-link": "real", "broken-link": "real/missing" };
	for (const [link, target] of Object.entries(links)) symlinkSync(target, dir.path(link));

	expect(() => writeNew(dir.path(name))).toThrow("is a symbolic link");
	expect([dir.list("real"), dir.read("real/file")]).toEqual([["file"], "old"]);
});

it("writes only inside the sandbox, unless the sandbox does not apply to effects", () => {
	const dir = scratchDir({ "box/file": "old", outside: "old" });
	const sandboxPath = dir.path("box");

	writeNew(dir.path("box/file"), { sandboxPath });
	for (const dry of [false, true])
		expect(() => writeNew(dir.path("outside"), { sandboxPath, dry })).toThrow("outside of sandbox");
	expect([dir.read("box/file"), dir.read("outside")]).toEqual(["new", "old"]);

	writeNew(dir.path("outside"), { sandboxPath, sandboxesEffects: false });
	expect(dir.read("outside")).toBe("new");
});

it("a preview writes nothing, and says so", () => {
	const dir = scratchDir();
	const warnOnce = vi.fn();

	writeNew(dir.path("new/file"), { dry: true, warnOnce });
	expect([dir.list(), warnOnce.mock.calls]).toEqual([[], [[expect.stringContaining(dir.path("new/file"))]]]);
});

it.each([
	[true, false, "old"],
	[false, false, "new"],
	[true, true, "new"],
])("with missing data (%s) and -compat (%s), an existing file has the %s text", (isMissing, compat, expected) => {
	const dir = scratchDir({ existing: "old" });
	for (const name of ["existing", "added"]) writeNew(dir.path(name), { compat, hasMissingData: () => isMissing });
	expect([dir.read("existing"), dir.read("added")]).toEqual([expected, "new"]);
});

it.each(["link/../file", "file "])("writes %j to the file that the sandbox has checked", (name) => {
	const dir = scratchDir({ "box/file": "old", "outside/file": "old", "outside/inner/other": "" });
	symlinkSync("../outside/inner", dir.path("box/link"));

	writeNew(`${dir.path("box")}/${name}`, { sandboxPath: dir.path("box") });
	expect([dir.read("box/file"), dir.read("outside/file")]).toEqual(["new", "old"]);
});
