import { expect, it } from "vitest";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { Appender } from "./appender.ts";
import type { Batch } from "./batch.ts";
import { createLogKeys } from "./layout.ts";
import type { Replica } from "./replica.ts";
import { MemoryEtcd } from "./testing/memory-etcd.ts";

it("continues after an older state from a backup has replaced a batch that was written and not applied", async () => {
	const clock = new FakeClock();
	const client = new MemoryEtcd(clock).client();
	const written: Batch[] = [];
	const replica = {
		position: { index: 1, batch: "0000000000000000" },
		deliver: async (batch: Batch) => void written.push(batch),
		// The replica stays at the backup's position.
		catchUp: async () => appender.onStateReloaded(),
	};
	const appender = new Appender<number>({
		clock,
		random: fakeRandom(1),
		keys: createLogKeys("disco/dc1/"),
		client: { ...client, transact: async () => ({ succeeded: true, revision: 1, read: [] }) },
		replica: replica as unknown as Replica<number>,
		onOutdated: () => undefined,
	});

	appender.startAccepting(1);
	for (const count of [1, 2]) {
		const entry = { type: "command", data: Uint8Array.of(count) } as const;
		await expect(appender.propose(entry)).rejects.toMatchObject({ code: "LEADERSHIP_LOST" });
		expect(written).toHaveLength(count);
	}
});
