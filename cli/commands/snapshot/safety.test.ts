import { expect, it } from "vitest";
import { openTerminal, refusal, success } from "../../testing/terminal.ts";

it("a damaged download does not replace the previous backup", async () => {
	const { disco, home } = await openTerminal({ "GET /v1/snapshot": "damaged" });
	home.write("backup", "previous");

	expect((await disco("snapshot save ~/backup")).code).toBe(1);
	expect([home.list(), home.read("backup")]).toEqual([["backup"], "previous"]);
});

it.each([
	["-dry-run ~/backup", success],
	["~/damaged", refusal("damaged")],
])("snapshot restore %s sends nothing", async (words, result) => {
	const { disco, home, writes } = await openTerminal();
	home.write("damaged", "x");
	await disco("snapshot save ~/backup");

	expect(await disco(`snapshot restore ${words}`)).toEqual(result);
	expect(writes).toEqual([]);
});

it("a restore can be undone", async () => {
	const { disco, home } = await openTerminal();
	await disco("snapshot save ~/old");
	await disco("kv put key newer");

	await disco("snapshot restore ~/old");
	expect((await disco("kv get key")).code).toBe(1);
	await disco(`snapshot restore ~/${home.list()[0]}`);
	expect((await disco("kv get key")).output).toBe("newer\n");
});
