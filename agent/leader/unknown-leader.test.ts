import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { Peer } from "../raft/index.ts";
import { reportUnknownLeader } from "./unknown-leader.ts";

it("logs once that the leader in etcd belongs to no member of the pool", async () => {
	const clock = new FakeClock();
	const errors: unknown[] = [];
	const known = new Set(["1", "2"]);
	let leader: Peer | undefined;
	const stop = reportUnknownLeader({
		self: { id: "1", address: "a:1" },
		leader: () => leader,
		isKnown: (id) => known.has(id),
		clock,
		logger: { ...silentLogger, error: (_text, fields) => void errors.push(fields) },
	});

	for (const id of ["1", "2", "3"]) {
		leader = { id, address: `${id}:8300` };
		await clock.advanceAsync(50_000);
		expect(errors).toEqual([]);
	}

	await clock.advanceAsync(200_000);
	expect(errors).toEqual([{ leader: "3:8300" }]);
	stop();
});
