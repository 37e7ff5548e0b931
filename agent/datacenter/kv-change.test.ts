import { describe, expect, it } from "vitest";
import { errorCode } from "../../lib/errors.ts";
import type { KvChange } from "../endpoints/kv-types.ts";
import { bytes, read, startServer, write } from "./testing/test-server.ts";

async function start() {
	const { endpoints, store } = await startServer();
	const { kv } = endpoints;
	await kv.keepHistory([{ prefix: "", revisionsMax: 10 }], write);

	return {
		kv,
		store,
		set: (key: string, value: string, flags = 0n) =>
			kv.write({ operation: "set", key, value: bytes(value), flags }, write),
		change: (change: KvChange, isDryRun = false) => kv.change(change, { ...write, isDryRun }),
		all: async () =>
			Object.fromEntries(
				(await kv.list("", read)).value.map(({ key, value, flags }) => [
					key,
					`${new TextDecoder().decode(value)} ${flags}`,
				]),
			),
	};
}

const copy = { kind: "copy", from: "a/", to: "b/", isPrefix: true, isMove: false, overwrites: false } as const;
const codeOf = (asked: Promise<unknown>) => asked.then(() => undefined, errorCode);

describe("a previewed change", () => {
	const remove = { kind: "delete", names: ["a/"] } as const;
	const overwrite = { ...copy, overwrites: true };

	it.each<[string, KvChange, "set" | "delete", string]>([
		["a key to create is written", overwrite, "set", "b/2"],
		["an equal key is written", overwrite, "set", "b/1"],
		["an equal key is deleted", overwrite, "delete", "b/1"],
		["a source is written", overwrite, "set", "a/2"],
		["a source is added", overwrite, "set", "a/3"],
		["a source is deleted", overwrite, "delete", "a/1"],
		["a key to delete is added", remove, "set", "a/3"],
		["a key to delete is written", remove, "set", "a/1"],
	])("is refused after %s", async (_, previewed, operation, key) => {
		const { kv, change, set, all } = await start();
		for (const name of ["a/1", "b/1", "a/2"]) await set(name, "x");
		const confirm = async (between: () => Promise<unknown>) => {
			const previewId = (await change(previewed, true)).preview?.id ?? "";
			await between();
			const before = await all();
			const code = await codeOf(kv.change(previewed, { ...write, isDryRun: false, previewId }));
			return [code, JSON.stringify(await all()) === JSON.stringify(before)];
		};

		const interfere = () => (operation === "set" ? set(key, "y") : kv.write({ operation, key }, write));
		expect(await confirm(interfere)).toEqual(["KV_PREVIEW_OUTDATED", true]);
		expect(await confirm(() => set("unrelated", "y"))).toEqual([undefined, false]);
	});

	it.each([2, 4_100])("deletes no key that is written while a folder of %i keys is being deleted", async (count) => {
		const { kv, change, set, all } = await start();
		await Promise.all(Array.from({ length: count }, (_, at) => set(`a/${at}`, "x")));
		const confirm = async (previewId = "") => codeOf(kv.change(remove, { ...write, isDryRun: false, previewId }));

		const { preview: first } = await change(remove, true);
		expect(await Promise.all([set("a/early", "y"), confirm(first?.id)])).toEqual([true, "KV_PREVIEW_OUTDATED"]);
		expect(Object.keys(await all())).toHaveLength(count + 1);

		const { preview: second } = await change(remove, true);
		expect(await Promise.all([confirm(second?.id), set("a/late", "y")])).toEqual([undefined, true]);
		expect(await all()).toEqual({ "a/late": "y 0" });
	});

	it.each([
		[5, 10, undefined],
		[6, 10, "size"],
		[1, 2, undefined],
		[1, 1, "history"],
		[1, 0, "history"],
	])("of %i keys of 400 kB with %i revisions has the undo obstacle %s", async (count, revisionsMax, obstacle) => {
		const { kv, change, set } = await start();
		await kv.keepHistory([{ prefix: "", revisionsMax }], write);
		for (let at = 0; at < count; at++) await set(`a/${at}`, "x".repeat(400_000));

		expect((await change(remove, true)).preview?.undoObstacle).toBe(obstacle);
		const { index } = await change(remove);
		expect((await codeOf(change({ kind: "undo", index }))) === undefined).toBe(obstacle === undefined);
	});
});

describe("a change of several keys", () => {
	it("copies a directory at one index, with flags and markers, and reports what is new, changed and unchanged", async () => {
		const { change, set, all, store } = await start();
		for (const [key, value] of Object.entries({ "a/": "", "a/e/": "", "a/1": "x", "a/2": "y", "b/1": "x" })) {
			await set(key, value, key === "a/2" ? 2n ** 64n - 1n : 5n);
		}

		await set("b/2", "other");
		const before = await all();
		const expected = { created: ["b/", "b/e/"], changed: ["b/2"], equal: ["b/1"], deleted: [] };
		expect(await change(copy, true)).toEqual({
			index: 0,
			...expected,
			preview: { id: expect.any(String), locked: [] },
		});
		expect(await codeOf(change(copy))).toBe("KV_CONFLICT");
		expect(await all()).toEqual(before);

		const { index, ...changed } = await change({ ...copy, overwrites: true });
		expect(changed).toEqual(expected);
		for (const key of ["b/", "b/e/", "b/2"]) expect(store.kvGet(key).value?.modifyIndex).toBe(index);
		expect(await all()).toMatchObject({ "b/": " 5", "b/e/": " 5", "b/2": `y ${2n ** 64n - 1n}`, "a/1": "x 5" });
		expect(await change({ ...copy, overwrites: true })).toMatchObject({ index: 0, created: [], changed: [] });
	});

	it("moves keys, and refuses what would lose one", async () => {
		const { change, set, all } = await start();
		for (const key of ["a/1", "a/b/1", "a/b/b/1"]) await set(key, key);
		const before = await all();
		const move = { ...copy, isMove: true };
		expect(await codeOf(change({ ...move, from: "a/b/", to: "a/" }))).toBe("KV_CHANGE_INVALID");
		expect(await codeOf(change({ ...move, to: "a/" }))).toBe("KV_CHANGE_INVALID");
		expect(await codeOf(change({ ...move, from: "none/" }))).toBe("KV_NOT_FOUND");
		expect(await all()).toEqual(before);
		expect(await change({ ...move, isPrefix: false, from: "a/1", to: "c" })).toMatchObject({
			created: ["c"],
			deleted: ["a/1"],
		});

		await change(move);
		expect(await all()).toEqual({ c: "a/1 0", "b/b/1": "a/b/1 0", "b/b/b/1": "a/b/b/1 0" });
	});

	it("deletes a selection, and undoes every kind of change", async () => {
		const { change, set, all, kv } = await start();
		for (const key of ["a/1", "a/b/2", "ab", "c", "d"]) await set(key, key, 7n);
		const first = await all();
		const deleted = await change({ kind: "delete", names: ["c", "a/", "a/b/", "none", "a/1"] });
		expect(deleted).toMatchObject({ deleted: ["a/1", "a/b/2", "c"] });
		const second = await all();
		expect(Object.keys(second)).toEqual(["ab", "d"]);
		const restored = await change({ kind: "undo", index: deleted.index });
		expect(restored).toMatchObject({ created: ["a/1", "a/b/2", "c"] });
		expect(await all()).toEqual(first);
		await change({ kind: "undo", index: restored.index });
		expect(await all()).toEqual(second);

		const entries = [
			{ key: "d", value: bytes("new"), flags: 1n },
			{ key: "e", value: bytes(""), flags: 0n },
		];
		const imported = await change({ kind: "import", entries, overwrites: true });
		expect(imported).toMatchObject({ created: ["e"], changed: ["d"] });
		expect(await change({ kind: "undo", index: imported.index }, true)).toMatchObject({
			changed: ["d"],
			deleted: ["e"],
		});
		await set("d", "later");
		expect(await codeOf(change({ kind: "undo", index: imported.index }))).toBe("KV_UNDO_IMPOSSIBLE");
		expect(await codeOf(change({ kind: "undo", index: 9_999 }))).toBe("KV_UNDO_IMPOSSIBLE");
		expect((await kv.history("d", read)).value.map(({ value }) => new TextDecoder().decode(value))).toEqual([
			"d",
			"new",
			"later",
		]);
	});

	it("refuses to undo only a part of a write", async () => {
		const { change, set, all } = await start();
		for (const count of [2, 25]) {
			const entries = Array.from({ length: count }, (_, at) => ({
				key: `i/${at}`,
				value: bytes(`${count}`),
				flags: 0n,
			}));
			const { index } = await change({ kind: "import", entries, overwrites: true });
			// Push the imported value of this key out of the history.
			for (let value = 0; value < 11; value++) await set("i/0", `${value}`);
			const before = await all();
			expect(await codeOf(change({ kind: "undo", index }))).toBe("KV_UNDO_IMPOSSIBLE");
			expect(await all()).toEqual(before);
		}
	});

	it("undoes the first change of a key that is older than its history", async () => {
		const { change, set, all, kv } = await start();
		await kv.keepHistory([], write);
		await set("old", "1", 9n);
		await kv.keepHistory([{ prefix: "", revisionsMax: 10 }], write);
		await set("old", "2");
		const [, latest] = (await kv.history("old", read)).value;
		await change({ kind: "undo", index: latest?.index ?? 0 });
		expect(await all()).toEqual({ old: "1 9" });
	});

	it("plans again if a key is written in between", async () => {
		const { change, set, all } = await start();
		await set("a/1", "1");
		const changing = change({ ...copy, isMove: true });
		await Promise.all([set("a/1", "2"), changing]);
		expect(["1 0", "2 0"]).toContain((await all())["b/1"]);
	});

	it("refuses more keys than the server can apply without a pause", async () => {
		const { change, all } = await start();
		const entries = Array.from({ length: 5_000 }, (_, at) => ({ key: `k${at}`, value: bytes(""), flags: 0n }));
		expect(await codeOf(change({ kind: "import", entries, overwrites: true }))).toBe("KV_CHANGE_TOO_LARGE");
		const large = [1, 2, 3].map((at) => ({ key: `k${at}`, value: new Uint8Array(1024 * 1024), flags: 0n }));
		expect(await codeOf(change({ kind: "import", entries: large, overwrites: true }))).toBe("KV_CHANGE_TOO_LARGE");
		expect(await all()).toEqual({});
	});
});
