import { expect, it } from "vitest";
import { openTerminal, refusal } from "../../testing/terminal.ts";

const exported = (count: number, value = "") =>
	Array.from({ length: count }, (_, at) => ({ key: `k${at}`, flags: 7, value: btoa(`${value}${at}`) }));

it.each([
	["more keys", exported(4_097), 5],
	["more bytes", exported(24, "x".repeat(100_000)), 5],
])("imports %s than one change allows in a few batches", async (_, entries, commits) => {
	const { disco, direct } = await openTerminal();

	const output = entries.map(({ key }) => `Written: ${key}\n`).join("");
	expect(await disco("kv import -", JSON.stringify(entries))).toEqual({ code: 0, output });

	const stored = (await direct.kv.list("")).value;
	const byKey = (list: readonly string[]) => [...list].sort().join("\n");
	expect(byKey(stored.map(({ Key, Flags, Value }) => `${Key} ${Flags} ${Value}`))).toBe(
		byKey(entries.map(({ key, flags, value }) => `${key} ${flags} ${value}`)),
	);
	expect(new Set(stored.map(({ ModifyIndex }) => ModifyIndex)).size).toBe(commits);
});

it("writes no batch if a later one has a value that is too large", async () => {
	const { disco, direct } = await openTerminal();
	const entries = [...exported(4_097), { key: "large", value: btoa("x".repeat(600_000)) }];

	expect(await disco("kv import -", JSON.stringify(entries))).toEqual(refusal("nothing was written"));
	expect((await direct.kv.list("")).value).toEqual([]);
});
