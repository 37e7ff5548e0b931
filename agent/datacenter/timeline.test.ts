import { expect, test } from "vitest";
import { read, startServer } from "./testing/test-server.ts";

test("a new leader of several servers writes its name into the timeline, once", async () => {
	let changed: (leads: boolean) => void = () => undefined;
	const servers = ["s1", "s2"].map((node) => ({ id: node, node, address: node, leader: node === "s1", voter: true }));

	const { endpoints, store, clock } = await startServer({
		leadership: {
			isLeader: () => true,
			observe: (observer) => {
				const before = changed;
				changed = (leads) => {
					before(leads);
					observer(leads);
				};
			},
		},
		serverPool: {
			servers: () => servers,
			changeIndex: () => 0,
			health: () => [],
			remove: async () => undefined,
			transferLeadership: async () => undefined,
		},
	});

	changed(true);
	await clock.advanceAsync(10);
	changed(false);
	changed(true);
	await clock.advanceAsync(10);
	expect(store.recordedLeader()).toBe("s1");

	const { value } = await endpoints.timeline.changes({ limit: 10, kinds: ["leader"] }, read);
	expect(value.changes).toMatchObject([{ kind: "leader", node: "s1", after: "s1" }]);
});
