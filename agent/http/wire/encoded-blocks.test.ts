import fc from "fast-check";
import { expect, it } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import { contentPieces, encodePieces } from "./encode-body.ts";

interface Item {
	readonly name: string;
}

/** Encodes lists like a route, and counts the encoded items. */
function encoder() {
	let count = 0;
	const encode = (item: unknown, pretty: boolean) => {
		count++;
		return pretty ? JSON.stringify(item, null, "    ").replaceAll("\n", "\n    ") : JSON.stringify(item);
	};
	const encoded = new Map();
	return async (items: readonly Item[], pretty: boolean) => {
		count = 0;
		const pieces = { open: "[", items, encode, shared: { source: items, view: "items" } } as const;
		const { content, byteLength } = await encodePieces(pieces, { pretty, gzip: false }, encoded, nodeClock);
		const text = Buffer.concat(contentPieces(content).map((piece) => Buffer.from(piece))).toString();
		return { text, count, isExact: byteLength === Buffer.byteLength(text) };
	};
}

const change = fc.record({ at: fc.double({ min: 0, max: 1, noNaN: true }), removed: fc.nat(70), added: fc.nat(70) });

it("a list that shares blocks with earlier responses is the same as a new one", async () => {
	await fc.assert(
		fc.asyncProperty(
			fc.array(fc.array(change, { maxLength: 4 }), { minLength: 1, maxLength: 6 }),
			fc.constantFrom(33, 600),
			fc.constantFrom(1, 3_000),
			fc.boolean(),
			async (versions, length, size, pretty) => {
				let number = 0;
				const added = (count: number) =>
					Array.from({ length: count }, () => ({ name: `é${++number}`.padEnd(size, "x") }));
				const encode = encoder();
				let items: readonly Item[] = added(length);
				await encode(items, pretty);

				for (const changes of versions) {
					const next = [...items];
					for (const { at, removed, added: count } of changes)
						next.splice(Math.floor(at * next.length), removed, ...added(count));
					items = next;
					const { text, isExact } = await encode(items, pretty);
					expect(text === `${JSON.stringify(items, null, pretty ? "    " : "")}${pretty ? "\n" : ""}`).toBe(true);
					expect(isExact).toBe(true);
				}
			},
		),
		{ numRuns: 20 },
	);
});

it("after a change, only the items near it are encoded", async () => {
	const encode = encoder();
	const items = Array.from({ length: 10_000 }, (_, at) => ({ name: String(at) }));
	// Keep the earlier lists in memory, as the state does.
	const lists = [items];
	expect((await encode(items, false)).count).toBe(10_000);
	for (let version = 1; version < 100; version++) {
		const next = [...(lists.at(-1) ?? [])];
		next.splice((version * 37) % 500, version % 3, { name: `new ${version}` });
		lists.push(next);
		expect((await encode(next, false)).count).toBeLessThan(200);
	}
});
