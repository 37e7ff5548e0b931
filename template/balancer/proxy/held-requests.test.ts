import { expect, it } from "vitest";
import { nodeClock } from "../../../lib/node/index.ts";
import { waitForHeldRequests } from "./held-requests.ts";
import type { Snapshot } from "./snapshot.ts";

/**
 * Returns whether a reload waits for a single request on a route whose only instance is reached via `way` and accepts
 * no requests.
 */
function waits(way: string) {
	const route = { isAvailable: true, claims: [{ instance: { Link: { way } } }] };
	const snapshot = { backends: new Map([[1, { route, backend: { name: "route_1_a0", servers: [] } }]]) };
	const open = [1, 0];
	const ask = async () => `# pxname,svname,scur,hrsp_5xx\nroute_1,BACKEND,${open.shift()},0\n`;
	return waitForHeldRequests(() => [snapshot as unknown as Snapshot], ask, nodeClock, new AbortController().signal);
}

it("a reload waits for a request whose instance may return", async () => {
	expect(await waits("local")).toBe(true);
});

it("a reload does not wait for a request that needs the link to a new machine", async () => {
	expect(await waits("down")).toBe(false);
});
