import { describe, expect, it } from "vitest";
import { quickDomains, replay, startMixedPair } from "./consul.ts";

describe("with the real Consul", () => {
	it("a client of ours in its datacenter", async () => {
		const client = await startMixedPair("consul", "disco");
		expect(await replay(client, quickDomains)).toBeGreaterThanOrEqual(500);
	}, 320_000);

	it("a client of Consul in our datacenter", async () => {
		const client = await startMixedPair("disco", "consul");
		expect(await replay(client, quickDomains)).toBeGreaterThanOrEqual(500);
		expect(await replay(client, ["blocking.json"], ["--only", "block-service"])).toBeGreaterThanOrEqual(18);
	}, 320_000);
});
