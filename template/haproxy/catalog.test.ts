import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { FakeClock, fakeRandom } from "../../lib/env/testing/index.ts";
import { followInstances } from "./catalog.ts";
import { instancesDependency } from "./service-name.ts";

const entry = {
	Node: { Node: "n", ID: "", Address: "10.0.0.1", TaggedAddresses: null, Meta: null },
	Service: {
		ID: "s",
		Service: "api",
		Tags: [],
		Address: "",
		Port: 80,
		Meta: null,
		Weights: { Passing: 1, Warning: 1 },
	},
	Checks: [],
};

const open: (() => unknown)[] = [];
afterEach(async () => {
	for (const close of open.splice(0).reverse()) await close();
});

/** Follows a fake agent that returns these responses in order and then stops responding. "error" stands for a 500. */
async function followResponses(
	replies: readonly ("error" | { readonly index: number; readonly count: number })[],
	hadServers = false,
) {
	const left = [...replies];
	let asked = 0;

	const server: Server = createServer((_request, response) => {
		asked++;
		const next = left.shift();
		if (next === undefined) return;
		if (next === "error") response.writeHead(500).end("No cluster leader");
		else {
			response.writeHead(200, { "x-consul-index": String(next.index), "content-type": "application/json" });
			response.end(JSON.stringify(Array.from({ length: next.count }, () => entry)));
		}
	});

	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	const client = createClient({ address: `127.0.0.1:${(server.address() as AddressInfo).port}` });
	const clock = new FakeClock();
	const abort = new AbortController();
	const told: string[] = [];
	const following = followInstances({
		...{
			client,
			clock,
			random: fakeRandom(1),
			waitMs: 60_000,
			dependency: instancesDependency("api"),
			emptyHoldMs: 60_000,
			signal: abort.signal,
			hadServers,
		},
		onInstances: (records) => told.push(`${records.length} instances`),
		onError: (message) => message !== undefined && told.push("error"),
		onHeld: () => told.push("held"),
	});

	open.push(
		() => new Promise((resolve) => server.close(resolve)),
		() => server.closeAllConnections(),
		async () => {
			abort.abort();
			client.close();
			await following;
		},
	);

	// The last query never gets a response.
	while (asked <= replies.length) {
		await new Promise((resolve) => setTimeout(resolve, 1));
		clock.advance(100);
	}

	return { told, clock };
}

describe("a service that is followed", () => {
	it("returns each response, even an empty one", async () => {
		const { told } = await followResponses([
			{ index: 5, count: 2 },
			{ index: 7, count: 0 },
		]);
		expect(told).toEqual(["2 instances", "0 instances"]);
	});

	it("keeps the last response during errors", async () => {
		const { told } = await followResponses([{ index: 5, count: 2 }, "error", "error", { index: 6, count: 1 }]);
		expect(told).toEqual(["2 instances", "error", "error", "1 instances"]);
	});

	it("waits before accepting an empty response from an agent that has lost its data", async () => {
		const { told, clock } = await followResponses([
			{ index: 50, count: 2 },
			{ index: 3, count: 0 },
			{ index: 3, count: 0 },
		]);
		expect(told).toEqual(["2 instances", "held"]);
		clock.advance(60_000);
		expect(told).toEqual(["2 instances", "held", "0 instances"]);
	});

	it("does not accept an empty first response if HAProxy has servers", async () => {
		const replies = [{ index: 9, count: 0 }];
		expect((await followResponses(replies)).told).toEqual(["0 instances"]);
		expect((await followResponses(replies, true)).told).toEqual(["held"]);
		expect((await followResponses([...replies, { index: 10, count: 1 }], true)).told).toEqual(["held", "1 instances"]);
	});

	it("accepts the instances that return afterwards", async () => {
		const { told, clock } = await followResponses([
			{ index: 50, count: 2 },
			{ index: 3, count: 0 },
			{ index: 3, count: 0 },
			{ index: 4, count: 1 },
		]);
		clock.advance(60_000);
		expect(told).toEqual(["2 instances", "held", "1 instances"]);
	});
});
