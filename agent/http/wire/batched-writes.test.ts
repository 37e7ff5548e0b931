import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { createWriteBatches } from "./batched-writes.ts";

it("writes at the end of the turn, when 32 writes wait, or at once for a single client", () => {
	const clock = new FakeClock();
	const schedule = createWriteBatches(clock);
	const written: number[] = [];
	const connections = Array.from({ length: 40 }, () => ({}));

	for (const [at, connection] of connections.entries()) schedule(connection, () => written.push(at));
	expect(written).toHaveLength(32);
	clock.advance(0);
	expect(written).toEqual([...connections.keys()]);

	schedule(connections[39] as object, () => written.push(39));
	expect(written).toHaveLength(41);
});
