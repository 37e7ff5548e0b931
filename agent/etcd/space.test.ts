import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { createLogger } from "../../lib/log/index.ts";
import { SpaceMonitor } from "./space.ts";
import { MemoryEtcd } from "./testing/memory-etcd.ts";

it("warns once if etcd refuses its status, and forgets the size", async () => {
	const clock = new FakeClock();
	const lines: string[] = [];
	let isRefused = false;

	const status = async () => {
		if (isRefused) throw new DiscoError("ETCD_REFUSED", "etcd at a:2379: etcdserver: permission denied");
		return { version: "3.6.11", databaseBytes: 5, hasNoSpace: false };
	};

	const client = { ...new MemoryEtcd(clock).client(() => ({ requestMs: 1, replyMs: 1 })), status };
	const logger = createLogger({ level: "info", clock, write: (line) => lines.push(line) });
	const space = new SpaceMonitor({ client, clock, logger });
	space.start();
	await clock.advanceAsync(1);
	expect(space.status.databaseBytes).toBe(5);

	isRefused = true;
	await clock.advanceAsync(60_000);
	space.close();
	expect(space.status.databaseBytes).toBe(0);
	expect(lines).toEqual([expect.stringContaining("its size is unknown")]);
});
