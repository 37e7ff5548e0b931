import { expect, test } from "vitest";
import type { ReadResult } from "../../client/index.ts";
import type { SourceResponse } from "../variables/environment.ts";
import { DeletionWitness, findUnexpectedlyEmpty } from "./empty-sources.ts";

/** The index of a query, and its result: the index and the number of keys, or a failure. */
type Read = readonly [query: number, result: readonly [index: number, keys: number] | "fails"];

async function sawDeletion(...reads: readonly Read[]): Promise<boolean> {
	const witness = new DeletionWitness<number>((keys) => keys === 0);
	for (const [query, result] of [[0, [10, 1]] as const, ...reads]) {
		const reading = witness.read(query, async () => {
			if (result === "fails") throw new Error("unavailable");
			return { index: result[0], value: result[1] } as ReadResult<number>;
		});
		await (result === "fails" ? expect(reading).rejects.toThrow() : reading);
	}
	return witness.sawDeletion;
}

test("a blocking query that wakes up without the keys proves their deletion", async () => {
	expect(await sawDeletion([10, [11, 0]])).toBe(true);
	expect(await sawDeletion([10, [11, 0]], [11, "fails"], [11, [12, 0]])).toBe(true);
	expect(await sawDeletion([10, "fails"], [10, [10, 1]], [10, [11, 0]])).toBe(true);
});

test("an empty response after a failure, a new start of the watch or a lower index proves nothing", async () => {
	expect(await sawDeletion([10, "fails"], [10, [99, 0]])).toBe(false);
	expect(await sawDeletion([0, [99, 0]])).toBe(false);
	expect(await sawDeletion([10, [3, 0]], [0, [3, 0]], [3, [99, 0]])).toBe(false);
	expect(await sawDeletion([10, [11, 0]], [11, [12, 1]], [12, "fails"], [12, [99, 0]])).toBe(false);
});

test("the query after a failure does not block", async () => {
	const witness = new DeletionWitness<number>(() => false);
	await expect(witness.read(10, () => Promise.reject(new Error("unavailable")))).rejects.toThrow();

	const { index } = await witness.read(10, async (query) => ({ index: query, value: 1 }) as ReadResult<number>);
	expect(index).toBe(0);
});

test("an empty response proves nothing at the same index, or if the keys were never seen", async () => {
	expect(await sawDeletion([10, [10, 0]])).toBe(false);

	const witness = new DeletionWitness<number>((keys) => keys === 0);
	await witness.read(10, async () => ({ index: 11, value: 0 }) as ReadResult<number>);
	expect(witness.sawDeletion).toBe(false);
});

const prefix = (keys: readonly string[], optional?: boolean) => ({
	kind: "prefix",
	source: { kind: "prefix", optional },
	pairs: keys.map((key) => ({ key })),
});
const responses = {
	full: prefix(["app/", "app/a"]),
	empty: prefix([]),
	folders: prefix(["app/", "app/db/"], false),
	optional: prefix([], true),
	key: { kind: "key", source: { kind: "key" }, pair: { key: "a" } },
	missingKey: { kind: "key", source: { kind: "key" }, pair: undefined },
	service: { kind: "service", source: { kind: "service" }, instances: [] },
};
type Name = keyof typeof responses;

test.each<[Name[], Name[]]>([
	[["full"], []],
	[["empty"], ["empty"]],
	[["folders"], ["folders"]],
	[["full", "empty"], ["empty"]],
	[["optional"], []],
	[["key"], []],
	[["missingKey"], ["missingKey"]],
	[["missingKey", "optional"], ["missingKey"]],
	[["missingKey", "full"], []],
	[["missingKey", "service"], []],
])("among the sources %j, these may be empty by mistake: %j", (names, expected) => {
	const named = (list: Name[]) => list.map((name) => responses[name] as unknown as SourceResponse);
	expect(findUnexpectedlyEmpty(named(names))).toEqual(named(expected));
});
