import { expect, it } from "vitest";
import { EncodingScheduler } from "./encoding-scheduler.ts";

/**
 * Encodes several responses concurrently, each in `slices` slices. Returns their names in the order in which the slices
 * ran.
 */
async function encode(turns: EncodingScheduler, names: readonly string[], slices: number): Promise<string> {
	let order = "";
	let turn = 0;
	const begun = names.map(async (name) => {
		const response = {};
		for (let count = 0; count < slices; count++) {
			await turns.next(response, 10);
			order += name;
			if (++turn % 2 === 0) order += " ";
		}
		turns.end(response);
	});
	await Promise.all(begun);
	return order.trim();
}

it("encodes one slice each of two responses per turn", async () => {
	expect(await encode(new EncodingScheduler(), ["a", "b", "c"], 2)).toBe("ab ca bc");
});

it("continues only the oldest response while all of them are too large", async () => {
	expect((await encode(new EncodingScheduler(15), ["a", "b", "c"], 3)).replaceAll(" ", "")).toBe("aaabbbccc");
});

it("makes the others wait while the oldest response is being compressed and there is no more room", async () => {
	const turns = new EncodingScheduler(15);
	const [oldest, other] = [{}, {}];
	await turns.next(oldest, 20);
	let continued = false;
	const next = turns.next(other, 0).then(() => {
		continued = true;
	});
	await new Promise((resolve) => setImmediate(resolve));
	expect(continued).toBe(false);
	turns.end(oldest);
	await next;
});
