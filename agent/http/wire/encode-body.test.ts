import { expect, it } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import { contentPieces, encodePieces } from "./encode-body.ts";

const half = "v".repeat(512 * 1024);

it.each([false, true])(
	"few but large items are encoded over many turns of the event loop, pretty %s",
	async (pretty) => {
		const items = Array.from({ length: 60 }, (_, at) => ({ at, half }));
		const charactersOfTurn: number[] = [];
		let turn = 0;
		let open = true;

		const count = () => {
			turn++;
			if (open) setImmediate(count);
		};

		// Each item takes half a millisecond on this clock, so that the speed of the machine does not matter.
		let nowMs = 0;
		const clock = { ...nodeClock, monotonicMs: () => nowMs };

		setImmediate(count);
		const encode = (item: unknown, isPretty: boolean) => {
			nowMs += 0.5;
			const text = isPretty ? JSON.stringify(item, null, "    ").replaceAll("\n", "\n    ") : JSON.stringify(item);
			charactersOfTurn[turn] = (charactersOfTurn[turn] ?? 0) + text.length;
			return text;
		};

		const response = await encodePieces({ open: "[", items, encode }, { pretty, gzip: false }, new Map(), clock);
		open = false;
		const text = contentPieces(response.content)
			.map((piece) => Buffer.from(piece).toString())
			.join("");
		expect(text === `${JSON.stringify(items, null, pretty ? "    " : "")}${pretty ? "\n" : ""}`).toBe(true);
		expect(response.byteLength).toBe(text.length);
		expect(Math.max(...charactersOfTurn.filter((characters) => characters > 0))).toBeLessThan(3 * 1024 * 1024);
	},
);

it("a large response is valid JSON even if the machine stalls the agent", async () => {
	let nowMs = 0;
	const busyClock = { ...nodeClock, monotonicMs: () => (nowMs += 1_000) };
	const items = Array.from({ length: 1_000 }, (_, at) => at);
	const encode = (item: unknown) => JSON.stringify(item);
	const pieces = { open: "[", items, encode } as const;
	const { content } = await encodePieces(pieces, { pretty: false, gzip: false }, new Map(), busyClock);
	expect(JSON.parse(contentPieces(content).map(String).join(""))).toEqual(items);
});

it("a small list is encoded synchronously", () => {
	const encode = (item: unknown) => JSON.stringify(item);
	const pieces = { open: "[", items: [1, "two"], encode } as const;
	expect(encodePieces(pieces, { pretty: false, gzip: false }, new Map(), nodeClock)).toMatchObject({
		content: '[1,"two"]',
		byteLength: 9,
	});
});
