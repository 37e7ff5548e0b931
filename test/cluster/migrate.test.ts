import { describe, it } from "vitest";
import { useMigration } from "./migrate.ts";

describe("disco migrate", () => {
	// Two new servers are enough to stop writes before the state is copied back. On a busy machine, servers with the
	// shortest timeouts lose their leader, which aborts a migration (docs/migration/move.md).
	const { moveToDisco } = useMigration({ newServers: 2, keyCount: 64, raftMultiplier: 5 });

	it("moves a datacenter without losing a write, a lock or a service", moveToDisco, 180_000);
});
