import { expect, test } from "vitest";
import { parseProject } from "../plan/project.ts";
import { readBalancers } from "../steps/balancers.ts";
import { good, runningWorld } from "./running-world.ts";

test("a dry run changes no container", async () => {
	const world = await runningWorld();
	await world.deploy(good(2), { isDryRun: true });
	expect(world.versions()).toEqual([1]);
});

test("a deployment does not succeed while the balancers are silent", async () => {
	const world = await runningWorld();
	world.cluster.silence = () => true;
	const report = await world.deploy(good(2));
	expect([report?.Text, world.versions()]).toEqual([expect.stringContaining("not reporting"), [1]]);
});

test("a deployment fails if another program removes its new container", async () => {
	const world = await runningWorld();
	const [docker] = world.dockers;
	world.clock.after(3_000, () => {
		for (const container of docker?.running("web") ?? []) if (container.image.version === 2) docker?.remove(container);
	});
	await world.deploy(good(2));
	expect(world.lines.join("\n")).toContain("was removed by another program");
});

test("no balancer at all is not the same as no failed request", async () => {
	const agent = { traffic: async () => ({ Balancers: [], Silent: [] }) } as never;
	expect(await readBalancers(agent, ["web"])).toMatchObject({ isComplete: false });
});

test.each([
	[{}, "no active services"],
	[{ a: { provider: {} } }, "uses a provider"],
	[{ a: { image: "a", deploy: { update_config: { order: "stop_first" } } } }, "update_config.order"],
])("the services %j are not deployed", (services, reason) => {
	expect(() => parseProject(JSON.stringify({ name: "shop", services }))).toThrow(reason);
});
