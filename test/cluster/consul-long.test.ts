import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { replay, slowDomains, startMixedPair } from "./consul.ts";

// Replays the domains and the blocking queries that consul.test.ts leaves out.

const { scenarios } = JSON.parse(readFileSync("test/conformance/http/scenarios/blocking.json", "utf8")) as {
	readonly scenarios: readonly { readonly name: string }[];
};
const blockingQueries = scenarios.map(({ name }) => name).filter((name) => name !== "block-service");

describe("with the real Consul", () => {
	it("a client of ours in its datacenter", async () => {
		const client = await startMixedPair("consul", "disco");
		expect(await replay(client, slowDomains)).toBeGreaterThanOrEqual(350);
	}, 320_000);

	it("a client of Consul in our datacenter", async () => {
		const client = await startMixedPair("disco", "consul");
		expect(await replay(client, slowDomains)).toBeGreaterThanOrEqual(350);

		let passed = 0;
		for (const name of blockingQueries) passed += await replay(client, ["blocking.json"], ["--only", name]);
		expect(passed).toBeGreaterThanOrEqual(123);
	}, 320_000);
});
