import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { createClientPermissions } from "./client-permissions.ts";

test("a client agent refuses a token that has expired while it was cached", async () => {
	const clock = new FakeClock();
	const token = {
		accessorId: "a",
		expiresMs: clock.nowMs() + 1_000,
		serviceIdentities: [],
		nodeIdentities: [],
		templatedPolicies: [],
	};
	const source = createClientPermissions({
		config: { defaultPolicy: "deny", downPolicy: "extend-cache", tokenTtlMs: 30_000 } as never,
		readToken: async () => ({ token, policies: [], roles: [] }) as never,
		datacenter: "dc1",
		clock,
		logger: silentLogger,
	});

	expect(await source.getPermissions("secret")).toMatchObject({ accessorId: "a" });
	clock.advance(1_000);
	expect(() => source.getPermissions("secret")).toThrow("ACL not found");
});
