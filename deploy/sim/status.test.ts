import { expect, test } from "vitest";
import { deployError } from "../errors.ts";
import type { StatusRoute } from "../plan/route-status.ts";
import { route } from "./cluster.ts";
import { pinOutcomes } from "./outcomes.ts";
import { good, plainShape, runningWorld } from "./running-world.ts";
import { World } from "./world.ts";

const uncertified = { Cause: "certificate", downReason: "it has no certificate" } as const;
const vacant = { Total: 0, Instances: [], Cause: "no-instance", downReason: "it has no instance" } as const;

/** Gives the project a second domain, which only this version has. */
function addDomain(world: World, version: number): void {
	let hasRun = false;
	world.cluster.listRoutes = (own): readonly StatusRoute[] => {
		hasRun ||= world.cluster.visits.some((visit) => visit.version === version);
		const second = { ...own, Address: "second.test", ...(!world.versions().includes(version) && vacant) };
		return hasRun ? [own, second] : [own];
	};
	world.sendVisitors(5);
}

/** Takes the route's certificate away while this version runs, until it is issued. */
function loseCertificate(world: World, version: number, issuedMs = Infinity): void {
	const isMissing = () => world.versions().includes(version) && world.clock.monotonicMs() < issuedMs;
	world.cluster.listRoutes = (own) => [{ ...own, ...(isMissing() && uncertified) }];
}

test("a certificate that the deployment loses fails the command without a rollback", async () => {
	const world = await runningWorld();
	loseCertificate(world, 2);

	const Text = expect.stringMatching(
		/the new version stays in place\. http:..shop.test is down: it has no certificate/,
	);
	expect(await world.deploy(good(2))).toMatchObject({ Outcome: "failed", Text });
	expect(world.versions()).toEqual([2]);

	await world.deploy(good(2), { isRollback: true });
	expect(world.versions()).toEqual([1]);
});

test("a customer's domain without a certificate fails only the deployment that adds it", async () => {
	const world = await runningWorld();
	world.cluster.hasCertificate = () => false;
	const routes = [route, "customer.test"];
	const Text = expect.stringContaining("customer.test is down: it has no certificate");

	expect(await world.deploy({ ...good(2), routes })).toMatchObject({ Outcome: "failed", Text });
	expect(await world.deploy({ ...good(2), routes })).toMatchObject({ Outcome: "unchanged", Text });
	expect(await world.deploy({ ...good(3), routes })).toMatchObject({ Outcome: "deployed", Text });
	expect(await world.deploy({ ...good(4), routes: [...routes, "next.test"] })).toMatchObject({ Outcome: "failed" });
});

test.each([
	{ name: "a worker is deployed", services: ["worker"], hasNginx: false, Outcome: "deployed" },
	{ name: "its fix fails too", services: ["web"], hasNginx: false, Outcome: "failed" },
	{ name: "its fix behind nginx fails too", services: ["web"], hasNginx: true, Outcome: "failed" },
])("the site was down before, and $name", async ({ services, hasNginx, Outcome }) => {
	const world = await runningWorld({ hasWorker: true, hasNginx });
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "500" });

	const Text = expect.stringContaining("shop.test is down");
	expect(await world.deploy({ number: 2, behaviour: "500" }, { services })).toMatchObject({ Outcome, Text });
});

test("the command waits for a certificate", async () => {
	const world = await runningWorld();
	loseCertificate(world, 2, world.clock.monotonicMs() + 35_000);

	expect((await world.deploy(good(2)))?.Text).toMatch(/the new version is serving\. No route is down\.$/);
});

test.each([
	{ name: "another project's route", Service: "blog", ...uncertified, Total: 1, Instances: [{ ID: "b", Node: "m1" }] },
	{ name: "a route that had lost its instances before", Service: "shop-web", ...vacant },
])("$name is named, and neither fails the command nor is removed", async (other) => {
	const world = await runningWorld();
	world.cluster.listRoutes = (own) => [own, { ...other, Address: "other.test" }];
	const Text = expect.stringContaining("According to disco status, other.test is down");

	expect(await world.deploy(good(2))).toMatchObject({ Outcome: "deployed", Text });
	expect(await world.deploy(good(2))).toMatchObject({ Outcome: "unchanged", Text });
	expect(await world.deploy({ number: 3, behaviour: "500" })).toMatchObject({ Outcome: "rolled-back", Text });
});

test("only the status can call a route down", async () => {
	const world = await runningWorld();
	world.cluster.listRoutes = ({ downReason: _, ...own }) => [own];
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "500" });

	const Text = expect.stringContaining("shop.test fails: GET / returns 500");
	expect(await world.deploy(good(1))).toMatchObject({ Outcome: "failed", Text });
});

function failToRead(): never {
	throw deployError("no response");
}

test.each([
	["does not list the route", { listRoutes: () => [] }],
	["cannot be read", { listRoutes: failToRead }],
])("a status that %s is unknown", async (_name, change) => {
	const world = await runningWorld();
	Object.assign(world.cluster, change);

	const Text = expect.stringContaining("It is unknown whether a route is down");
	expect(await world.deploy(good(2))).toMatchObject({ Outcome: "deployed", Text });
});

test.each([
	{ name: "a deployment removes the old domain", owner: 1, behaviour: "good", forgotten: ["second.test"] },
	{ name: "a deployment keeps the new domain", owner: 2, behaviour: "good", forgotten: [] },
	{ name: "a rollback keeps the old domain", owner: 1, behaviour: "page", forgotten: [] },
	{ name: "a rollback removes the new domain", owner: 2, behaviour: "page", forgotten: ["second.test"] },
] as const)("$name", async ({ owner, behaviour, forgotten }) => {
	for (const hasUploads of [false, true]) {
		const world = await runningWorld({ hasUploads });
		addDomain(world, owner);
		await world.wait(3_000);

		expect((await world.deploy({ number: 2, behaviour }))?.Text).toContain("No route is down.");
		expect(world.cluster.forgotten).toEqual(forgotten);
		expect(world.cluster.progress?.Removing).toBeUndefined();
	}
});

test("a rollback that is killed while it waits for a certificate keeps its target", async () => {
	const world = await runningWorld({ hasUploads: true });
	await world.deploy(good(2));
	loseCertificate(world, 1);

	const interruption = { kind: "kill", afterMs: 35_000 } as const;
	expect(await world.deploy(good(2), { isRollback: true, interruption })).toBeUndefined();
	await world.deploy(good(2), { isRollback: true });
	expect(world.versions()).toEqual([1]);
});

test.each([
	{ name: "a new site that starts slowly", behaviour: "slow", wasListed: false },
	{ name: "a new site that never listens", behaviour: "never-listens", wasListed: false },
	{ name: "a site that has lost its containers", behaviour: "slow", wasListed: true },
] as const)("$name is excused only in its first start", async ({ behaviour, wasListed }) => {
	const world = new World(plainShape);
	const excusedAtEachReading: unknown[] = [];
	world.cluster.listRoutes = (own) => {
		excusedAtEachReading.push(...(world.cluster.progress?.Starting ?? []));
		return wasListed || own.Total > 0 ? [own] : [];
	};

	let excusedAtStart: readonly string[] | undefined;
	world.clock.after(3_000, () => {
		excusedAtStart = world.cluster.progress?.Starting;
	});
	await world.deploy({ number: 1, behaviour });

	expect(excusedAtStart).toEqual(wasListed ? undefined : ["shop-web"]);
	// The command's last line relies on the status, so the excuse must have ended by then.
	expect([excusedAtEachReading, world.cluster.progress?.Starting]).toEqual([[], undefined]);
});

pinOutcomes("status.txt");
