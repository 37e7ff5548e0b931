import { afterAll, expect, it, vi } from "vitest";
import { openTerminal, refusal, success } from "../../testing/terminal.ts";

// The next file may create a temporary directory while it loads.
afterAll(() => vi.unstubAllEnvs());

async function withKeys() {
	const terminal = await openTerminal();
	const { kv } = terminal.direct;
	for (const key of ["a/1", "a/2", "b/2"]) await kv.put(key, "first");
	await kv.put("a/1", "second");

	const readAll = async () => (await kv.list("")).value;
	return { ...terminal, kv, readAll, initial: await readAll() };
}

it.each([
	["cp a/1 b/2", refusal("-force")],
	["mv a/1 b/2", refusal("-force")],
	["cp -recurse a/ b/", refusal("-force")],
	["mv -force a/1 a/1", refusal("are both")],
	["mv -recurse a/ a/old/", refusal("into themselves")],
	["delete", refusal("missing")],
	["delete a/", success],
	["delete -cas -modify-index=1 a/1", refusal("ModifyIndex")],
	["delete -modify-index=1 a/1", refusal("only with -cas")],
	["delete -cas -modify-index=1 -recurse a/", refusal("together")],
	["put -cas -modify-index=1 a/1 new", refusal("a/1")],
	["undo -dry-run INDEX", success],
	["import -format=env -prefix=a -", refusal("nothing was written")],
])("kv %s changes nothing", async (line, result) => {
	const { disco, readAll, initial } = await withKeys();
	const tooLarge = `A=1\nB='${"x".repeat(600_000)}'`;

	expect(await disco(`kv ${line.replace("INDEX", String(initial[0]?.ModifyIndex))}`, tooLarge)).toEqual(result);
	expect(await readAll()).toEqual(initial);
});

it.each([
	["edit a/1", "PUT /v1/kv/a/1"],
	["rollback a/1", "PUT /v1/kv/a/1"],
	["mv a/1 c", "PUT /v1/txn"],
])("kv %s keeps a value that another client writes meanwhile", async (line, write) => {
	const { disco, kv, replies, env, home } = await withKeys();
	vi.stubEnv("TMPDIR", home.path());
	env["EDITOR"] = "echo mine >";
	replies[write] = async () => void (await kv.put("a/1", "theirs"));

	expect((await disco(`kv ${line}`)).code).toBe(1);
	expect((await disco("kv get a/1")).output).toBe("theirs\n");
});

it("kv edit writes nothing if the editor fails, and keeps the text in a private file", async () => {
	const { disco, env, home, writes } = await withKeys();
	vi.stubEnv("TMPDIR", home.path());
	env["EDITOR"] = 'echo mine >"$1"; false';

	expect(await disco("kv edit a/1")).toEqual(refusal("nothing was written"));
	const file = `${home.list()[0]}/1`;
	expect([writes, home.read(file), home.isPrivate(file)]).toEqual([[], "mine\n", true]);
});

it("kv import writes nothing while it tries its risky keys", async () => {
	const { disco, readAll, initial } = await withKeys();
	const entries = [
		{ key: "largest", value: btoa("long") },
		{ key: "a\u0001", value: "" },
	];

	expect(await disco("kv import -", JSON.stringify(entries))).toEqual(refusal("nothing was written"));
	expect(await readAll()).toEqual(initial);
});

it("kv rollback to a deletion keeps a value that another client writes meanwhile", async () => {
	const { disco, kv, before } = await withKeys();
	await kv.delete("a/1");
	const { index } = await kv.list("");
	await kv.put("a/1", "third");
	before("DELETE /v1/kv/a/1", () => kv.put("a/1", "theirs"));

	expect(await disco(`kv rollback -index=${index} a/1`)).toEqual(refusal("another client"));
});
