import { expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { silentLogger as log } from "../../lib/log/index.ts";
import { ownedAddress, placeName } from "../routes/ownership.ts";
import { ownerKey } from "../sources/owner-records.ts";
import { releaseRemovedPrimaries } from "./removed-primaries.ts";

const owner = {
	Service: "db",
	Address: "tcp://db.internal:5432",
	Project: "shop",
	Primary: { Node: "n1", Name: "db-1", IsContainer: true },
};
const place = placeName(ownedAddress(owner));

it.each([
	["was removed", { node: "n1", existing: [] }, 60, 7],
	["may be recreated", { node: "n1", existing: [] }, 3, undefined],
	["was replaced by a move", { node: "n1", existing: ["db-2"], stored: "db-2" }, 60, undefined],
	["still exists", { node: "n1", existing: ["db-1"] }, 60, undefined],
	["cannot be listed", { node: "n1" }, 60, undefined],
	["is on another machine", { node: "n2", existing: [] }, 60, undefined],
])("the name of a database whose container %s", async (_, view, seconds, expected) => {
	let deletedIndex: number | undefined;
	const stored = { ...owner, Primary: { ...owner.Primary, Name: "stored" in view ? view.stored : "db-1" } };
	const kv = {
		list: async () => ({ value: [{ Key: ownerKey(place), Value: btoa(JSON.stringify(stored)), ModifyIndex: 7 }] }),
		async delete(_key: string, { cas = 0 }) {
			deletedIndex = cas;
		},
	};
	const clock = new FakeClock();
	const stop = new AbortController();
	const table = () => ({ owners: new Map([[place, owner]]), routes: new Map() });
	const dependencies: unknown = {
		client: { kv },
		clock,
		activity: new Activity(clock),
		log,
		signal: stop.signal,
		table,
		local: () => view,
	};

	const running = releaseRemovedPrimaries(dependencies as Parameters<typeof releaseRemovedPrimaries>[0]);
	for (let second = 0; second < seconds; second++) {
		clock.advance(1_000);
		await settle();
	}
	stop.abort();
	await running;
	expect(deletedIndex).toBe(expected);
});
