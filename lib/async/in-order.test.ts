import { expect, test } from "vitest";
import { InOrder } from "./in-order.ts";

test("runs one task at a time, also after a failure", async () => {
	const tasks = new InOrder();
	const seen: string[] = [];
	const failed = tasks.run(async () => {
		await new Promise(setImmediate);
		seen.push("first");
		throw new Error("no");
	});
	const second = tasks.run(() => seen.push("second"));
	await tasks.idle();
	expect(seen).toEqual(["first", "second"]);
	await expect(failed).rejects.toThrow("no");
	expect(await second).toBe(2);
});
