import { expect, test } from "vitest";
import { serviceOf } from "./docker.ts";
import { pinOutcomes } from "./outcomes.ts";
import { good, plainShape } from "./running-world.ts";
import type { Shape } from "./shapes.ts";
import { World } from "./world.ts";

// The Compose file names the machines: the database and the migration run on m1, and the application on the others.

const hosts = { project: ["m2", "m3"], db: ["m1"], migrate: ["m1"] };
const version = (number: number, changes = {}) => ({ ...good(number), hosts: { ...hosts, ...changes } });

async function placedWorld(shape: Partial<Shape> = {}): Promise<World> {
	const world = new World({ ...plainShape, hosts: 3, hasDatabase: true, ...shape });
	expect((await world.deploy(version(1)))?.Outcome).toBe("deployed");
	return world;
}

const listRunning = ({ dockers }: World) =>
	dockers.flatMap((docker) =>
		docker.running().map((each) => `${docker.node} ${serviceOf(each)} ${each.image.version}`),
	);

test("a release and a rollback need no -H", async () => {
	const world = await placedWorld();
	await world.deploy(version(2));
	expect(listRunning(world)).toEqual(["m1 db 1", "m2 web 2", "m3 web 2"]);

	await world.deploy(version(2), { isRollback: true });
	expect(listRunning(world)).toEqual(["m1 db 1", "m2 web 1", "m3 web 1"]);
	expect(world.lines.join()).not.toMatch(/not changing|left out/);
});

test("a bad version is rolled back on all machines", async () => {
	const world = await placedWorld();
	await world.deploy({ ...version(2), behaviour: "500" });
	expect(listRunning(world)).toEqual(["m1 db 1", "m2 web 1", "m3 web 1"]);
});

test("-H wins, and starts no second database", async () => {
	const world = await placedWorld();
	await world.deploy(version(2), { nodes: ["m2"] });
	expect(listRunning(world)).toEqual(["m1 db 1", "m2 web 2", "m3 web 1"]);
});

test("a machine that has left the list is named, until its containers are gone", async () => {
	const world = await placedWorld();
	expect((await world.deploy(version(2, { project: ["m2"] })))?.Text).toContain("m3 was left out");
	expect(world.lines.splice(0).join()).toMatch(/not changing web@m3, .* has left x-disco.hosts/);

	world.dockers[2]?.all.splice(0);
	await world.deploy(version(3, { project: ["m2"] }));
	expect(world.lines.join()).not.toContain("m3");
});

test("a machine that keeps only its database is named", async () => {
	const world = await placedWorld();
	await world.deploy(version(2, { project: ["m1", "m2", "m3"] }));
	expect((await world.deploy(version(3)))?.Text).toContain("m1 was left out");
	expect(world.lines.join()).toContain("not changing web@m1");
});

test("a database does not move without its data", async () => {
	const world = await placedWorld();
	expect((await world.deploy(version(1, { db: ["m2"] })))?.Outcome).toBe("refused");
	expect((await world.deploy(version(1, { db: ["m2"] }), { allowsNewMounts: true }))?.Outcome).toBe("deployed");
});

test("a migration on another machine runs when only the application changes", async () => {
	const world = await placedWorld({ hasMigration: true });
	const report = await world.deploy({ ...version(1), setting: "new" });
	const jobs = report?.Services.filter(({ Action }) => Action === "job");
	expect(jobs).toMatchObject([{ Service: "migrate", Node: "m1" }]);
});

test("the application waits for a healthy database on another machine", async () => {
	const world = await placedWorld({ hasQuickChecks: true, needsHealthyDatabase: true });
	const [[database], [web]] = world.dockers.map((docker) => docker.running()) as never as [
		[{ startedMs: number }],
		[{ startedMs: number }],
	];
	expect(web.startedMs - database.startedMs).toBeGreaterThanOrEqual(5_000);
});

pinOutcomes("placement.txt");
