import { describe, expect } from "vitest";
import { tunnelMs } from "./docker.ts";
import { pinOutcomes } from "./outcomes.ts";
import { good } from "./running-world.ts";
import { killedAfter, scenario } from "./scenario.ts";
import type { Version } from "./shapes.ts";

// Containers with `network_mode: service:NAME`.

const only = (name: string) => ({ services: [name] });

describe("a sidecar shares the network", () => {
	const shape = { hasSidecar: true };

	for (const behaviour of ["good", "500", "crashes", "never-listens"] as const)
		scenario(`only web is named, v2 is ${behaviour}`, shape, (world) =>
			world.deploy({ number: 2, behaviour }, only("web")),
		);

	scenario("only web is rolled back", shape, async (world) => {
		await world.deploy(good(2));
		await world.deploy(good(2), { ...only("web"), isRollback: true });
	});

	scenario("a killed command for web, then the same", shape, async (world) => {
		await world.deploy(good(2), { ...only("web"), ...killedAfter(300) });
		await world.wait(5_000);
		await world.deploy(good(2), only("web"));
	});

	scenario("it leaves the file, and orphans are removed", shape, async (world) => {
		await world.deploy({ ...good(2), dropsSidecar: true }, { removesOrphans: true });
		expect(world.dockers[0]?.all.map(({ name }) => name)).toEqual(["shop-web-1"]);
	});

	scenario("Ctrl-C after both were replaced", shape, (world) =>
		world.deploy(good(2), { interruption: { kind: "ctrl-c", afterMs: 18_000 } }),
	);
});

describe.each(["service_started", "service_healthy"] as const)("the route is on a VPN with %s", (vpnCondition) => {
	const shape = { vpnCondition };
	const newVpn: Version = { ...good(2), vpn: "good" };

	scenario("both change", shape, (world) => world.deploy(newVpn));
	scenario("the new VPN exits", shape, (world) => world.deploy({ ...newVpn, vpn: "crashes" }));
	scenario("both change, and the application returns 500", shape, (world) =>
		world.deploy({ ...newVpn, behaviour: "500" }),
	);

	for (const behaviour of ["good", "slow", "500"] as const)
		scenario(`only the application changes, and is ${behaviour}`, shape, (world) =>
			world.deploy({ number: 2, behaviour }),
		);

	scenario("only the VPN is named", shape, async (world) => {
		await world.deploy(newVpn, only("vpn"));

		const [vpn = 0, web = 0] = ["vpn", "web"].map((name) => world.dockers[0]?.running(name)[0]?.startedMs);
		if (vpnCondition === "service_healthy") expect(web - vpn, "web starts after the tunnel").toBeGreaterThan(tunnelMs);
	});

	scenario("both change, and the application converts past the timeout", { ...shape, hasUploads: true }, (world) =>
		world.deploy({ ...newVpn, behaviour: "converts-silently" }, { timeoutMs: 30_000 }),
	);
});

pinOutcomes("networks.txt");
