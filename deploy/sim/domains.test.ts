import { describe, expect } from "vitest";
import { route } from "./cluster.ts";
import { pinOutcomes } from "./outcomes.ts";
import { good } from "./running-world.ts";
import { scenario } from "./scenario.ts";
import type { World } from "./world.ts";

// A site gets a new domain. The visitors stay at the old one, so a move that succeeds fails their later requests.

const domain = "store.test";

function issueAfter(world: World, delayMs: number): void {
	const issuedMs = world.clock.monotonicMs() + delayMs;
	world.cluster.hasCertificate = () => world.clock.monotonicMs() >= issuedMs;
}

describe.each([
	["start first", {}],
	["stop first", { hasUploads: true }],
])("%s", (_, shape) => {
	for (const [name, delayMs] of [
		["at once", 0],
		["after 50 s", 50_000],
		["never", Infinity],
	] as const)
		scenario(`the site moves, and its certificate comes ${name}`, shape, async (world) => {
			issueAfter(world, delayMs);
			await world.deploy({ ...good(2), routes: [domain] });
			expect([world.versions(), world.works()]).toEqual([[delayMs === Infinity ? 1 : 2], true]);
		});

	scenario("the site lists both domains, and the certificate never comes", shape, (world) => {
		issueAfter(world, Infinity);
		return world.deploy({ ...good(2), routes: [route, domain] });
	});

	scenario("Ctrl-C while the certificate is missing", shape, (world) => {
		issueAfter(world, Infinity);
		return world.deploy({ ...good(2), routes: [domain] }, { interruption: { kind: "ctrl-c", afterMs: 25_000 } });
	});
});

pinOutcomes("domains.txt");
