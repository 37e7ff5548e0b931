import { expect, it } from "vitest";
import { FakeClock, settle } from "../../lib/env/testing/fake-clock.ts";
import { waitForHeldRequests } from "./held-requests.ts";
import type { Snapshot } from "./snapshot.ts";

/** Returns how many seconds a reload waits for a route that always has a held request, and never gets an instance. */
async function waitedSeconds({ way = "local", options = {}, isDeploying = false, backend = {} }): Promise<number> {
	const route = { isAvailable: true, options, claims: [{ instance: { Link: { way } } }] };
	const backends = new Map([[1, { route, backend: { name: "route_1_a0", servers: [], ...backend } }]]);
	const snapshot = { backends, held: new Set(isDeploying ? [1] : []) } as unknown as Snapshot;

	const clock = new FakeClock();
	const startMs = clock.monotonicMs();
	const ask = async () => "# pxname,svname,scur,hrsp_5xx\nroute_1,BACKEND,1,0\n";
	const waiting = waitForHeldRequests(() => [snapshot], ask, clock, new AbortController().signal);

	do await settle();
	while (clock.runNext());
	await waiting;
	return (clock.monotonicMs() - startMs) / 1_000;
}

it("a reload waits for a request whose instance may return", async () => {
	expect(await waitedSeconds({})).toBe(15);
});

it.each([0, 5, 60])("a reload waits for a hold time of %i s", async (hold) => {
	expect(await waitedSeconds({ options: { hold } })).toBe(hold);
});

it("a reload waits for a deployment, but not forever", async () => {
	expect(await waitedSeconds({ isDeploying: true })).toBe(300);
});

it("a reload does not wait for a request that needs the link to a new machine", async () => {
	expect(await waitedSeconds({ way: "down" })).toBe(0);
});

it.each([
	["route_1", 15],
	["route_1_o0", 15],
	["route_1_a0", 0],
])("a reload waits for a server that starts down only if the running backend can get it: %s", async (name, seconds) => {
	const servers = [{ state: "ready", weight: 1, startsDown: true }];
	expect(await waitedSeconds({ backend: { name, servers } })).toBe(seconds);
});
