import { describe, it } from "vitest";
import { useMigration } from "./migrate.ts";

describe("disco migrate", () => {
	// The tests print how long writes wait with the shortest timeouts, which need an idle machine.
	const { moveToDisco, moveBack } = useMigration({ newServers: 3, keyCount: 60_000, raftMultiplier: 1 });

	it("moves a datacenter without losing a write, a lock or a service", moveToDisco, 180_000);
	it("moves it back to Consul, with what was written since", moveBack, 180_000);
});
