import { expect, it } from "vitest";
import { createWriteBatches } from "./batched-writes.ts";

it("writes at the end of the turn, when 32 writes wait, or at once for a single client", async () => {
	const schedule = createWriteBatches();
	const written: number[] = [];
	const connections = Array.from({ length: 40 }, () => ({}));

	for (const [at, connection] of connections.entries()) schedule(connection, () => written.push(at));
	expect(written).toHaveLength(32);
	await new Promise((resolve) => setImmediate(resolve));
	expect(written).toEqual([...connections.keys()]);

	schedule(connections[39] as object, () => written.push(39));
	expect(written).toHaveLength(41);
});
