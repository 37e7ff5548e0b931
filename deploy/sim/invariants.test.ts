import { afterAll, describe, expect, test } from "vitest";
import { fakeRandom } from "../../lib/env/testing/fake-random.ts";
import { type Excuse, ExcuseCounts } from "../../test/support/excuses.ts";
import { isExploring } from "../../test/support/long.ts";
import { deployError } from "../errors.ts";
import type { Report } from "../output.ts";
import { describeShape, pinOutcomes } from "./outcomes.ts";
import { pick, randomShape, type Shape, type Version } from "./shapes.ts";
import { type Interruption, World } from "./world.ts";

// docs/internals/deploy.md describes the invariants and the model. SIM_SEED=N prints one seed.

const onlySeed = process.env["SIM_SEED"];
const firstSeed = isExploring ? Math.floor(Math.random() * 2 ** 30) : 1;
const seedCount = Number(process.env["SIM_SEEDS"] ?? (isExploring ? 20_000 : 200));
const batchSize = 100;

const first: Version = { number: 1, behaviour: "good" };
const plain: Shape = {
	...{ hosts: 1, replicas: 1, hasUploads: false, hasWorker: false, hasMigration: false, hasDatabase: false },
	...{ hasNginx: false, hasHealthCheck: false, startsFirst: false, movesTag: false },
};

function drawScenario(seed: number) {
	const random = fakeRandom(seed);
	const drawn = randomShape(random);
	// An application with data behind its own nginx must ask for its rollback.
	const shape = { ...drawn, alwaysRollsBack: drawn.hasNginx && drawn.hasUploads };
	const conversions = shape.hasQuickChecks ? (["converts"] as const) : [];
	const version: Version = {
		number: 2,
		behaviour: pick(random, "good", "good", "good", "slow", "crashes", "hangs", "400", "500", "page"),
		...(shape.hasDatabase && random.next() < 0.25 && { database: pick(random, "good", "crashes", ...conversions) }),
		...(!shape.hasNginx && random.next() < 0.1 && { isRenamed: true }),
		...(random.next() < 0.05 && { directory: "/home/ci/shop" }),
	};
	const interruption: Interruption | undefined =
		random.next() < 0.4 ? { kind: pick(random, "ctrl-c", "kill"), afterMs: 25_000 * random.next() ** 2 } : undefined;

	return { shape, version, interruption, perSecond: pick(random, 0, 0.2, 5), isFoundRunning: random.next() < 0.5 };
}

type Scenario = ReturnType<typeof drawScenario>;

async function play(world: World, scenario: Scenario): Promise<void> {
	const { version, interruption, perSecond } = scenario;
	if (scenario.isFoundRunning) await world.composeUp(first);
	else expect((await world.deploy(first))?.Outcome).toBe("deployed");
	await world.wait(31_000);
	expect((await world.deploy(first))?.Outcome).toBe("unchanged");

	world.sendVisitors(perSecond);
	await world.wait(10_000);
	const report = await world.deploy(version, { interruption });
	await world.wait(1_000);

	if (report === undefined) await checkKilled(world, scenario);
	else if (report.Outcome === "deployed") await checkSuccess(world, scenario);
	else await checkFailure(world, scenario, report);
	expect(world.dataRisks).toEqual([]);
}

const isGood = ({ behaviour, database }: Version) => ["good", "slow"].includes(behaviour) && database !== "crashes";
const failedVisits = ({ cluster }: World) => cluster.visits.filter(({ isFailed }) => isFailed).length;

const excused = new ExcuseCounts();
afterAll(() => console.info(String(excused)));

/** Returns the known issue that explains a failed visit. `servedBy` is the version of the container that got it. */
function findExcuse({ shape, version }: Scenario, servedBy: number | undefined, isKilled: boolean): Excuse | undefined {
	// The project's nginx hides which version has responded.
	const mayBeNew = shape.hasNginx ? servedBy !== undefined : servedBy === version.number;
	if (mayBeNew && version.behaviour === "page") return "broken page";

	// The probes find the other bad versions before any visitor does, unless the command is killed.
	const stopsFirst = !shape.startsFirst && (shape.hasNginx || (shape.hasUploads && shape.replicas === 1));
	return isKilled && stopsFirst && (mayBeNew || servedBy === undefined) ? "killed stop-first" : undefined;
}

function checkVisits(world: World, scenario: Scenario, { isKilled = false } = {}): void {
	for (const { version } of world.cluster.visits.filter(({ isFailed }) => isFailed)) {
		const excuse = findExcuse(scenario, version, isKilled);
		if (excuse === undefined) expect.fail(`a visit has failed at version ${version}`);
		excused.add(excuse);
	}
}

/** Checks that a report of "Deployed" is true. */
async function checkSuccess(world: World, scenario: Scenario): Promise<void> {
	const { shape, version, perSecond } = scenario;
	// Neither a probe nor a visitor sees the page on a site without traffic.
	expect(isGood(version) || (version.behaviour === "page" && perSecond < 1)).toBe(true);
	if (!isGood(version)) excused.add("broken page");
	expect(world.versions()).toEqual([2]);
	expect(world.cluster.progress).toEqual(expect.not.objectContaining({ Gates: expect.anything() }));

	for (let second = 0; second < 35; second += 5) {
		expect(world.works()).toBe(true);
		await world.wait(5_000);
	}
	checkVisits(world, scenario);
	if (!isGood(version) || (version.directory && !shape.hasUploads)) return;

	expect((await world.deploy(version, { isRollback: true }))?.Outcome).toBe("deployed");
	await world.wait(1_000);
	expect([world.versions(), world.works()]).toEqual([[1], true]);
}

/** Checks that a failure leaves the previous version serving, or names the command that goes forward. */
async function checkFailure(world: World, scenario: Scenario, report: Report): Promise<void> {
	const { shape, version, interruption } = scenario;
	const movesData = version.directory !== undefined && (shape.hasUploads || shape.hasDatabase);
	if (movesData) expect(report.Outcome).toBe("refused");
	if (isGood(version) && !movesData) expect(interruption).toBeDefined();

	// Only a service that may have converted its data stays, and then the last line does not offer its rollback.
	const kept = [...report.Text.matchAll(/, and (\S+) is left /g)].map(([, name]) => name);
	const mayStay = version.database === undefined || version.database === "crashes" ? [] : ["db"];
	expect(mayStay).toEqual(expect.arrayContaining(kept));
	if (kept.length > 0) expect(report.Text).toMatch(/go forward .*: disco deploy$/);
	if (report.Outcome !== "refused") expect(report.Text.includes("No route is down.")).toBe(world.works());

	expect([world.versions(), world.works(), world.works("/page")]).toEqual([[1], true, true]);
	await world.wait(35_000);
	expect(world.works()).toBe(true);
	checkVisits(world, scenario);
}

/**
 * Checks that a container that was never probed gets no traffic, and that the next run or plain Compose restores the
 * site.
 */
async function checkKilled(world: World, scenario: Scenario): Promise<void> {
	const { shape, version, interruption } = scenario;
	expect(interruption?.kind).toBe("kill");
	await world.wait(version.database === "converts" ? 110_000 : 35_000);
	checkVisits(world, scenario, { isKilled: true });

	const fixed: Version = { ...version, number: 3, behaviour: "good", ...(version.database && { database: "good" }) };
	if (version.directory !== undefined) return;

	// Compose alone leaves nginx with the old addresses, and leaves an orphan behind for a renamed service.
	const isCompose = !shape.hasNginx && !version.isRenamed && Math.round(interruption?.afterMs ?? 0) % 2 === 0;
	if (isCompose) world.title += ", ending with docker compose up";
	if (isCompose) await world.composeUp(fixed);
	else expect((await world.deploy(fixed))?.Outcome).toBe("deployed");
	await world.wait(31_000);
	expect([world.versions(), world.works()]).toEqual([[3], true]);
}

const batches = onlySeed
	? [[Number(onlySeed), 1]]
	: Array.from({ length: seedCount / batchSize }, (_, at) => [firstSeed + at * batchSize, batchSize]);

test.each(batches)("the three invariants hold from seed %i", async (start = 0, length = 0) => {
	const violations: string[] = [];

	for (let seed = start; seed < start + length; seed++) {
		const scenario = drawScenario(seed);
		const world = new World(scenario.shape);
		world.title = `seed ${seed} (${describeShape(scenario.shape)})`;
		await play(world, scenario).catch((error: Error) => {
			const line = /invariants\.test\.ts:\d+/.exec(error.stack ?? "")?.[0];
			violations.push(`SIM_SEED=${seed}: ${error.message} (${line}) after: ${world.lines.at(-1)}`);
		});
		if (onlySeed) process.stdout.write(`${JSON.stringify(scenario)}\n${world.lines.join("\n")}\n`);
	}
	expect(violations).toEqual([]);
});

async function runningWorld(shape: Partial<Shape>): Promise<World> {
	const world = new World({ ...plain, ...shape });
	await world.deploy(first);
	return world;
}

test("few visitors meet a page that fails, at 100 requests a second", async () => {
	const world = await runningWorld({});
	world.sendVisitors(100);
	await world.wait(3_000);

	expect((await world.deploy({ number: 2, behaviour: "page" }))?.Outcome).toBe("rolled-back");
	expect(failedVisits(world)).toBeLessThanOrEqual(30);
	expect(world.cluster.visits).not.toContainEqual({ isFailed: true, version: 1 });
	expect(world.cluster.visits).not.toContainEqual({ isFailed: true });
	excused.add("broken page", failedVisits(world));
});

test("visitors get one version after the other, and never both", async () => {
	const world = await runningWorld({ hosts: 2, replicas: 2 });
	world.sendVisitors(20);
	await world.deploy({ number: 2, behaviour: "good" });

	expect(world.cluster.visits.map(({ version }) => version).join("")).toMatch(/^1+2+$/);
});

test("a site that failed before is no success, also if nothing has changed", async () => {
	const world = new World(plain);
	await world.composeUp({ number: 1, behaviour: "500" });
	await world.wait(5_000);

	for (const number of [1, 2, 2]) {
		const report = await world.deploy({ number, behaviour: "500" });
		expect(report).toMatchObject({ Outcome: "failed", Text: expect.stringContaining("is down: GET / returns 500") });
	}
	expect((await world.deploy({ number: 3, behaviour: "good" }))?.Outcome).toBe("deployed");
});

test("three releases are kept, and each rollback goes further back", async () => {
	const world = await runningWorld({ movesTag: true, hasUploads: true });
	const last: Version = { number: 4, behaviour: "good" };
	for (const number of [2, 3, 4]) await world.deploy({ ...last, number });
	expect([...(world.dockers[0]?.names.keys() ?? [])].filter((name) => name.startsWith("disco-release/"))).toHaveLength(
		3,
	);

	for (const number of [3, 2]) {
		await world.deploy(last, { isRollback: true });
		expect(world.versions()).toEqual([number]);
	}
	expect((await world.deploy(last, { isRollback: true }))?.Outcome).toBe("refused");
});

test.each([
	{ addedWith: 1, last: 2, Outcome: "deployed", versions: [1] },
	{ addedWith: 2, last: 2, Outcome: "refused", versions: [2] },
	{ addedWith: 2, last: 3, Outcome: "deployed", versions: [2] },
])("a rollback from $last leaves one version, if a host was added with $addedWith", async (row) => {
	const world = new World({ ...plain, hosts: 2, hasWorker: true });
	for (let number = 1; number <= row.last; number++) {
		if (number <= row.addedWith) await world.deploy({ ...first, number }, { nodes: ["m1"] });
		if (number >= row.addedWith) await world.deploy({ ...first, number });
	}

	const report = await world.deploy({ ...first, number: row.last }, { isRollback: true });
	expect([report?.Outcome, world.versions()]).toEqual([row.Outcome, row.versions]);
});

test("a rollback names the services on a new host that it leaves alone", async () => {
	const world = new World({ ...plain, hosts: 2 });
	const second = { ...first, number: 2 };
	for (const version of [first, second]) await world.deploy(version, { nodes: ["m1"] });
	await world.deploy(first, { nodes: ["m2"] });

	expect((await world.deploy(second, { isRollback: true }))?.Outcome).toBe("deployed");
	expect(world.versions()).toEqual([1]);
	expect(world.lines).toContainEqual(
		expect.stringContaining("not rolling back web@m2, which that release did not run"),
	);
});

test("a database goes back to its older image only if it is named", async () => {
	const world = await runningWorld({ hasDatabase: true });
	const version: Version = { number: 2, behaviour: "good", database: "good" };
	const databaseVersion = () => world.dockers[0]?.running("db")[0]?.image.version;
	await world.deploy(version);

	await world.deploy(version, { isRollback: true });
	expect([world.versions(), databaseVersion()]).toEqual([[1], 2]);
	await world.deploy(version, { isRollback: true, services: ["db"] });
	expect(databaseVersion()).toBe(1);
});

test("the errors of a version that was rolled back do not let it pass the next time", async () => {
	const world = await runningWorld({});
	world.sendVisitors(2);
	await world.wait(3_000);

	for (let attempt = 0; attempt < 4; attempt++)
		expect((await world.deploy({ number: 2, behaviour: "page" }))?.Outcome).toBe("rolled-back");
});

test("a migration that no service awaits is not rolled back, and leaves nothing unfinished", async () => {
	const world = await runningWorld({ hasMigration: true, ignoresMigration: true });
	const good: Version = { number: 2, behaviour: "good" };
	await world.deploy(good);

	expect((await world.deploy({ number: 3, behaviour: "500" }))?.Outcome).toBe("rolled-back");
	await world.deploy(good, { isRollback: true });
	const migration = world.dockers[0]?.all.find(({ image }) => image.role === "job");
	expect([world.versions(), migration?.image.version]).toEqual([[1], 3]);
});

test("a renamed database never runs next to its predecessor", async () => {
	const world = await runningWorld({ hasDatabase: true });
	const version: Version = { ...first, isDatabaseRenamed: true };

	expect(await world.deploy(version)).toMatchObject({
		Outcome: "refused",
		Text: expect.stringContaining("-remove-orphans"),
	});
	expect((await world.deploy(version, { removesOrphans: true }))?.Outcome).toBe("deployed");
	expect([world.dockers[0]?.all.map(({ name }) => name), world.dataRisks]).toEqual([
		["shop-web-1", "shop-postgres-1"],
		[],
	]);
});

test.each([{}, { hasUploads: true }, { hasNginx: true }])(
	"silent balancers let no bad version of %j pass",
	async (shape) => {
		for (const behaviour of ["400", "hangs"] as const) {
			for (const [fromMs, lengthMs] of [
				[0, 20_000],
				[0, 1e9],
				[500, 20_000],
				[500, 1e9],
				[3_000, 8_000],
				[3_000, 1e9],
			] as const) {
				const world = await runningWorld(shape);
				const startMs = world.clock.monotonicMs() + fromMs;
				const gap = behaviour === "400" ? "silence" : "leaderChange";
				world.cluster[gap] = (nowMs) => nowMs >= startMs && nowMs < startMs + lengthMs;

				const report = await world.deploy({ number: 2, behaviour });
				expect([report?.Outcome === "deployed", world.versions()], world.lines.join("\n")).toEqual([false, [1]]);
			}
		}
	},
);

test("a good version is deployed although the balancers miss questions", async () => {
	const world = await runningWorld({ hasUploads: true });
	world.cluster.silence = (nowMs) => nowMs % 3_000 < 1_000;
	expect((await world.deploy({ number: 2, behaviour: "good" }))?.Outcome).toBe("deployed");
});

test("the rollback of a worker does not release the requests that wait for the application", async () => {
	const world = await runningWorld({ hasNginx: true, hasWorker: true, hasUploads: true, alwaysRollsBack: true });
	world.sendVisitors(10);
	expect((await world.deploy({ number: 2, behaviour: "400" }))?.Outcome).toBe("rolled-back");
	expect(failedVisits(world)).toBe(0);
});

test("each attempt that keeps a new database advises going forward", async () => {
	const world = await runningWorld({ hasDatabase: true });
	const version: Version = { number: 2, behaviour: "crashes", database: "good" };

	for (let attempt = 0; attempt < 2; attempt++)
		expect((await world.deploy(version))?.Text).toMatch(/No route is down\. .*go forward .*: disco deploy$/);
});

const databaseVersions = ({ dockers }: World) =>
	dockers.flatMap(({ all }) => all).flatMap(({ image }) => (image.role === "database" ? image.version : []));

describe.each([false, true])("with a restart policy: %s", (restarts) => {
	test.each([
		{ database: "converts", hasQuickChecks: true, Outcome: "deployed", version: 2 },
		{ database: "very-slow", hasQuickChecks: true, Outcome: "deployed", version: 2 },
		{ database: "very-slow", Outcome: "deployed", version: 2 },
		{ database: "never-listens", Outcome: "failed", version: 2 },
		{ database: "unhealthy", hasQuickChecks: true, Outcome: "failed", version: 2 },
		{ database: "crashes-later", hasQuickChecks: true, Outcome: "failed", version: 2 },
		{ database: "crashes-later", Outcome: "failed", version: 2 },
		{ database: "killed", Outcome: "failed", version: 2 },
		{ database: "crashes", Outcome: "rolled-back", version: 1 },
		{ database: "crashes", hasQuickChecks: true, Outcome: "rolled-back", version: 1 },
		{ database: "crashes", hidesDatabase: true, Outcome: "rolled-back", version: 1 },
	] as const)(
		"a database goes back only if it refuses to start: %j",
		async ({ database, Outcome, version, ...shape }) => {
			const world = await runningWorld({ hasDatabase: true, restarts, ...shape });

			const report = await world.deploy({ number: 2, behaviour: "good", database });
			expect([world.dataRisks, report?.Outcome, databaseVersions(world)]).toEqual([[], Outcome, [version]]);
		},
	);

	test.each([
		{ behaviour: "crashes", version: 1 },
		{ behaviour: "500", version: 1 },
		{ behaviour: "500", writesAtStart: true, version: 2 },
		{ behaviour: "500", writesAtStart: true, alwaysRollsBack: true, version: 1 },
	] as const)(
		"an application with data behind nginx follows the same rule: %j",
		async ({ behaviour, version, ...shape }) => {
			const world = await runningWorld({ hasNginx: true, hasUploads: true, hasDatabase: true, restarts, ...shape });

			await world.deploy({ number: 2, behaviour });
			expect(world.versions()).toEqual([version]);
			expect(/after a failure: .*failure_action: rollback/.test(world.lines.join("\n"))).toBe(
				!("alwaysRollsBack" in shape),
			);
		},
	);
});

test("a version that Docker has restarted between two inspections is rolled back", async () => {
	const world = await runningWorld({ restarts: true });

	expect((await world.deploy({ number: 2, behaviour: "crashes-later" }))?.Outcome).toBe("rolled-back");
	expect(world.lines).toContainEqual(expect.stringContaining("was restarted by Docker"));
});

test("a conversion outlasts its deadline, and the next run completes the deployment", async () => {
	const world = await runningWorld({ hasDatabase: true, hasQuickChecks: true });
	const version: Version = { number: 2, behaviour: "good", database: "converts" };

	expect((await world.deploy(version, { timeoutMs: 30_000 }))?.Text).toContain("db may still be converting its data");
	expect([(await world.deploy(version))?.Outcome, world.dataRisks]).toEqual(["deployed", []]);
});

test.each([{}, { hidesDatabase: true }, { hasQuickChecks: true }])(
	"the next command does not stop a database before it listens: %j",
	async (shape) => {
		const world = await runningWorld({ hasDatabase: true, ...shape });
		const upgrade: Version = { number: 2, behaviour: "good", database: "converts-silently" };
		const next = { ...upgrade, number: 3 };
		await world.deploy(upgrade, { timeoutMs: 10_000 });

		for (const options of [{ isRollback: true, services: ["db"] }, { timeoutMs: 10_000 }])
			expect((await world.deploy(next, options))?.Text).toContain("run docker compose stop db");
		expect([(await world.deploy(next))?.Outcome, world.dataRisks]).toEqual(["deployed", []]);
	},
);

test("the next command replaces a service with data that did not listen before either", async () => {
	const world = new World({ ...plain, hasDatabase: true, hidesDatabase: true });
	const worker: Version = { ...first, database: "never-listens" };
	await world.deploy(worker);
	await world.deploy({ ...worker, number: 2 }, { services: ["db"], interruption: { kind: "kill", afterMs: 450 } });

	expect([(await world.deploy({ ...worker, number: 3 }))?.Outcome, databaseVersions(world)]).toEqual(["deployed", [3]]);
});

test("a first start waits for an unhealthy database that the application requires to be healthy", async () => {
	const world = new World({ ...plain, hasDatabase: true, hasQuickChecks: true, needsHealthyDatabase: true });
	expect((await world.deploy({ ...first, database: "converts" }))?.Outcome).toBe("deployed");
});

test.each([{}, { startsFirst: true }, { hasNginx: true, alwaysRollsBack: true }])(
	"Ctrl-C rolls %j back at once if it listens",
	async (shape) => {
		const world = await runningWorld({ hasUploads: true, hasQuickChecks: true, ...shape });
		const startMs = world.clock.monotonicMs();

		await world.deploy({ number: 2, behaviour: "unhealthy" }, { interruption: { kind: "ctrl-c", afterMs: 10_000 } });
		await world.wait(1_000);
		expect(world.clock.monotonicMs() - startMs).toBeLessThan(30_000);
		expect([world.versions(), world.works()]).toEqual([[1], true]);
	},
);

test("Ctrl-C waits for the conversion of a service that keeps its new image, and says so", async () => {
	const world = await runningWorld({ hasUploads: true, hasQuickChecks: true, hasNginx: true });

	await world.deploy({ number: 2, behaviour: "converts" }, { interruption: { kind: "ctrl-c", afterMs: 10_000 } });
	await world.wait(1_000);
	expect([world.dataRisks, world.versions(), world.works()]).toEqual([[], [2], true]);
	expect(world.lines).toContainEqual(expect.stringContaining("Ctrl-C again"));
});

test("disco rollback needs the name of an application with data behind nginx", async () => {
	const world = await runningWorld({ hasNginx: true, hasUploads: true });
	const second = { ...first, number: 2 };
	await world.deploy(second);

	expect((await world.deploy(second, { isRollback: true }))?.Outcome).toBe("refused");
	await world.deploy(second, { isRollback: true, services: ["web"] });
	expect(world.versions()).toEqual([1]);
});

test.each(["silence", "leaderChange"] as const)("nothing stops while a %s hides the hold", async (gap) => {
	const world = await runningWorld({ hasUploads: true });
	const [before] = world.dockers[0]?.running("web") ?? [];
	world.cluster[gap] = () => world.cluster.progress?.Gates?.Held.length !== undefined;

	expect((await world.deploy({ number: 2, behaviour: "good" }))?.Outcome).toBe("failed");
	expect(world.dockers[0]?.running("web")).toEqual([before]);
});

test("a version that fails on the first host never reaches the second", async () => {
	const world = await runningWorld({ hosts: 2, hasUploads: true });
	const [before] = world.dockers[1]?.running("web") ?? [];
	world.sendVisitors(10, (count) => (count % 3 === 0 ? "/" : "/page"));
	await world.wait(3_000);

	expect((await world.deploy({ number: 2, behaviour: "page" }))?.Outcome).toBe("rolled-back");
	expect(world.dockers[1]?.running("web")).toEqual([before]);
});

test.each([3, 7])("a version that never responds to one request in %i is rolled back", async (share) => {
	const world = await runningWorld({});
	world.sendVisitors(10, (count) => (count % share === 0 ? "/page" : "/"));
	await world.wait(3_000);

	expect((await world.deploy({ number: 2, behaviour: "page-hangs" }))?.Outcome).toBe("rolled-back");
});

test("the requests that are stuck in the previous version do not count against its fix", async () => {
	const world = new World(plain);
	await world.composeUp({ number: 1, behaviour: "page-hangs" });
	world.sendVisitors(10);
	await world.wait(10_000);

	expect((await world.deploy({ number: 2, behaviour: "good" }))?.Outcome).toBe("deployed");
});

test.each([
	{ hasUploads: true, timeoutMs: undefined, Outcome: "deployed" },
	{ hasUploads: true, timeoutMs: 60_000, Outcome: "failed" },
	{ hasUploads: false, timeoutMs: undefined, Outcome: "rolled-back" },
])("a version that converts data for 100 s ends as %j", async ({ hasUploads, timeoutMs, Outcome }) => {
	const world = await runningWorld({ hasUploads });
	world.sendVisitors(1);

	const report = await world.deploy({ number: 2, behaviour: "converts" }, timeoutMs ? { timeoutMs } : {});
	expect([report?.Outcome, failedVisits(world)]).toEqual([Outcome, 0]);
	if (hasUploads) expect([world.versions(), world.dataRisks]).toEqual([[2], []]);
});

test.each([{}, { hasQuickChecks: true }])(
	"requests wait for a previous version that starts slowly: %j",
	async (shape) => {
		const world = new World({ ...plain, hasUploads: true, ...shape });
		await world.composeUp({ number: 1, behaviour: "very-slow" });
		await world.wait(160_000);
		world.sendVisitors(1);

		const report = await world.deploy({ number: 2, behaviour: "crashes" });
		expect([report?.Outcome, world.versions(), failedVisits(world)]).toEqual(["rolled-back", [1], 0]);
	},
);

test("an unchanged project is no success if its site has begun to fail", async () => {
	const world = await runningWorld({});
	world.sendVisitors(5);
	await world.wait(10_000);
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "500" });

	expect(await world.deploy(first)).toMatchObject({ Outcome: "failed", Text: expect.stringContaining("is down") });
});

test("a bad version behind a proxy is rolled back every time", async () => {
	const world = await runningWorld({ hasNginx: true });
	world.sendVisitors(4);

	for (let attempt = 1; attempt <= 5; attempt++) {
		const report = await world.deploy({ number: 2, behaviour: "page" });
		expect(report?.Outcome, world.lines.join("\n")).toBe("rolled-back");
	}
});

test("a rollback refuses to undo an older change than the last one", async () => {
	const world = await runningWorld({});
	const second: Version = { number: 2, behaviour: "good" };
	await world.deploy(second);
	await world.deploy({ ...second, setting: "wrong" });

	const report = await world.deploy({ ...second, setting: "wrong" }, { isRollback: true });
	expect([report?.Outcome, world.versions()]).toEqual(["refused", [2]]);
});

test("a forced recreation does not prevent a rollback", async () => {
	const world = await runningWorld({});
	const second: Version = { number: 2, behaviour: "good" };
	await world.deploy(second);
	await world.deploy(second, { forcesRecreation: true });

	await world.deploy(second, { isRollback: true });
	expect(world.versions()).toEqual([1]);
});

test("the command refuses before any change if a mounted path is missing", async () => {
	const world = await runningWorld({ hasUploads: true });
	Object.assign(world.dockers[0] ?? {}, { missingPaths: ["/srv/shop/uploads"] });

	const report = await world.deploy({ number: 2, behaviour: "good" });
	expect([report?.Outcome, report?.Text, world.versions()]).toEqual([
		"refused",
		expect.stringContaining("does not exist"),
		[1],
	]);
});

test.each([
	{ hasUploads: true, afterMs: 30 },
	{ hasUploads: true, afterMs: 5_000 },
	{ hasUploads: false, afterMs: 1_000 },
	{ hasUploads: false, afterMs: 5_000 },
	{ hasMigration: true, afterMs: 8_000 },
])("after a lost command, a rollback leads to the last completed release: %j", async ({ afterMs, ...shape }) => {
	const world = await runningWorld(shape);
	const third = { ...first, number: 3 };
	await world.deploy({ ...first, number: 2 });
	await world.deploy(third, { interruption: { kind: "kill", afterMs } });
	await world.wait(5_000);

	for (const number of [2, 1]) {
		const report = await world.deploy(third, { isRollback: true });
		expect([report?.Outcome, world.versions(), world.works()]).toEqual(["deployed", [number], true]);
	}
});

test("a database that two failed attempts have kept is no completed release", async () => {
	const world = await runningWorld({ hasDatabase: true });
	const version: Version = { number: 2, behaviour: "crashes", database: "good" };
	for (let attempt = 0; attempt < 2; attempt++) await world.deploy(version);

	await world.deploy(version, { isRollback: true, services: ["db"] });
	expect(databaseVersions(world)).toEqual([1]);
});

test("a rollback refuses to undo an unfinished change of settings", async () => {
	const world = await runningWorld({});
	const wrong = { ...first, number: 2, setting: "wrong" };
	await world.deploy({ ...first, number: 2 });
	await world.deploy(wrong, { interruption: { kind: "kill", afterMs: 5_000 } });

	expect([(await world.deploy(wrong, { isRollback: true }))?.Outcome, world.versions()]).toEqual(["refused", [2]]);
});

test("a rollback refuses to give the running release the variables of a lost command", async () => {
	const world = await runningWorld({ hasUploads: true });
	const wrong = { ...first, number: 3, setting: "wrong" };
	await world.deploy({ ...first, number: 2 });
	void world.cluster.upload(20, 20, 100_000);
	await world.deploy(wrong, { interruption: { kind: "kill", afterMs: 5_000 } });

	expect((await world.deploy(wrong, { isRollback: true }))?.Text).toContain("only give it your new variables");
});

test.each([
	{ broken: [2, 3], version: 1 },
	{ broken: [2], version: 3 },
	{ broken: [2, 3], composed: 4, version: 4 },
])("a failed rollback skips its target only if the newer release fails too: %j", async (row) => {
	const world = await runningWorld({});
	const third = { ...first, number: 3 };
	for (const number of [2, 3]) await world.deploy({ ...first, number });
	for (const image of world.dockers[0]?.names.values() ?? [])
		if (row.broken.includes(image.version)) Object.assign(image, { behaviour: "never-listens" });

	const report = await world.deploy(third, { isRollback: true });
	expect(report?.Text.includes("The next rollback skips this release")).toBe(row.broken.includes(3));

	// After plain Compose has deployed a release, the target is the one before it, which is broken here.
	if (row.composed) await world.composeUp({ ...first, number: row.composed });
	await world.wait(5_000);
	await world.deploy(third, { isRollback: true });
	expect(world.versions()).toEqual([row.version]);
	expect(world.lines.join("\n").includes("web:4 -> web:3")).toBe(row.composed !== undefined);
});

test.each([
	{ sequel: "the cause goes away", shape: {}, recovers: true, version: 2 },
	{ sequel: "the cause goes away in stop first", shape: { hasUploads: true }, recovers: true, version: 2 },
	{ sequel: "a deployment succeeds, and v3 fails again", shape: {}, recovers: true, deploys: true, version: 2 },
	{ sequel: "the cause goes away, but the status is unknown", shape: {}, recovers: true, isUnknown: true, version: 1 },
	{ sequel: "nothing changes", shape: {}, recovers: false, version: 1 },
])("a failed rollback has moved the target, and $sequel", async (row) => {
	const world = await runningWorld(row.shape);
	const third = { ...first, number: 3 };
	for (const number of [2, 3]) await world.deploy({ ...first, number });

	const setBehaviour = async (versions: readonly number[], behaviour: Version["behaviour"]) => {
		for (const image of world.dockers[0]?.names.values() ?? [])
			if (versions.includes(image.version)) Object.assign(image, { behaviour });
		await world.wait(30_000);
	};
	await setBehaviour([2, 3], "never-listens");
	expect((await world.deploy(third, { isRollback: true }))?.Text).toContain("The next rollback skips this release");

	if (row.recovers) await setBehaviour([2, 3], "good");
	if (row.isUnknown)
		world.cluster.listRoutes = () => {
			throw deployError("no response");
		};
	if (row.deploys) {
		expect((await world.deploy(third))?.Outcome).toBe("unchanged");
		await setBehaviour([3], "never-listens");
	}

	await world.deploy(third, { isRollback: true });
	expect([world.versions(), world.works()]).toEqual([[row.version], true]);
	expect(/Skipping the release from \S+ \(\S*web:2\)/.test(world.lines.join("\n"))).toBe(row.version === 1);
});

test.each([false, true])(
	"a killed rollback keeps its target while another service is up to date: %s",
	async (hasUploads) => {
		const world = await runningWorld({ hasDatabase: true, hasUploads });
		const third = { ...first, number: 3 };
		for (const number of [2, 3]) await world.deploy({ ...first, number });

		await world.deploy(third, { isRollback: true, interruption: { kind: "kill", afterMs: 3_000 } });
		await world.wait(30_000);
		expect((await world.deploy(third, { services: ["db"] }))?.Outcome).toBe("unchanged");

		await world.deploy(third, { isRollback: true });
		expect(world.versions()).toEqual([2]);
	},
);

const failedFixes: readonly Version[] = [
	{ number: 2, behaviour: "crashes", setting: "changed" },
	{ number: 3, behaviour: "crashes" },
];

test.each([{}, { restarts: true }, { hasUploads: true }, { hasUploads: true, restarts: true }])(
	"a rollback gets past a release that had crashed before a failed fix: %j",
	async (shape) => {
		for (const fix of failedFixes) {
			const world = await runningWorld(shape);
			await world.deploy({ ...first, number: 2 });
			for (const container of world.dockers[0]?.running("web") ?? []) {
				Object.assign(container.image, { behaviour: "crashes" });
				Object.assign(container, { status: shape.restarts ? "restarting" : "exited", exitCode: 1 });
			}
			await world.wait(20_000);
			await world.deploy(fix);

			// The first rollback may have to remove the fix.
			for (let left = 2; left > 0 && !world.works(); left--)
				await world.deploy(fix, { isRollback: true, services: ["web"] });
			expect([world.versions(), world.works()], world.lines.join("\n")).toEqual([[1], true]);
			expect(world.lines.join("\n")).toMatch(/skipping the last completed release|next rollback skips this release/);
		}
	},
);

test("a rollback gets past an unhealthy release that a change of settings has not cured", async () => {
	const world = await runningWorld({ hasUploads: true, hasQuickChecks: true });
	const fix: Version = { number: 2, behaviour: "unhealthy", setting: "changed" };
	await world.deploy({ ...first, number: 2 });
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "unhealthy" });
	await world.wait(30_000);
	await world.deploy(fix, { timeoutMs: 40_000 });

	await world.deploy(fix, { isRollback: true });
	expect([world.versions(), world.works()]).toEqual([[1], true]);
});

test("a release that exits with an error when a lost command stops it is still the target", async () => {
	const world = await runningWorld({ hasUploads: true });
	const third = { ...first, number: 3 };
	await world.deploy({ ...first, number: 2 });
	await world.deploy(third, { interruption: { kind: "kill", afterMs: 30 } });
	for (const container of world.dockers[0]?.running("web") ?? [])
		Object.assign(container, { status: "exited", exitCode: 1 });

	await world.deploy(third, { isRollback: true });
	expect([world.versions(), world.works()]).toEqual([[2], true]);
});

test("the repetition of a lost command's rollback completes it", async () => {
	for (const afterMs of [1_000, 5_000]) {
		const world = await runningWorld({});
		const third = { ...first, number: 3 };
		for (const number of [2, 3]) await world.deploy({ ...first, number });
		await world.deploy(third, { isRollback: true, interruption: { kind: "kill", afterMs } });

		for (const number of [2, 1]) {
			await world.deploy(third, { isRollback: true });
			expect(world.versions()).toEqual([number]);
		}
	}
});

test.each([
	{ otherHolds: ["blog"], reloadMs: 200_000, Outcome: "deployed" },
	{ otherHolds: ["blog"], reloadMs: 800_000, Outcome: "failed" },
	{ otherHolds: [], reloadMs: 200_000, Outcome: "failed" },
])("a reload may wait only for another project's hold: %j", async ({ otherHolds, reloadMs, Outcome }) => {
	const world = new World(plain);
	Object.assign(world.cluster, { isLoading: true, otherHolds });
	world.clock.after(reloadMs, () => Object.assign(world.cluster, { isLoading: false, otherHolds: [] }));

	expect((await world.deploy(first))?.Outcome).toBe(Outcome);
	expect(world.lines.filter((line) => line.includes("the deployment of blog"))).toHaveLength(otherHolds.length);
});

test.each([{}, { hasUploads: true }])("the command warns of an ignored stop signal: %j", async (shape) => {
	const world = await runningWorld(shape);
	const listWarnings = () => world.lines.filter((line) => line.includes("10 s after its stop signal"));

	await world.deploy({ number: 2, behaviour: "ignores-signal" });
	expect(listWarnings()).toHaveLength(0);
	await world.deploy({ number: 3, behaviour: "good" });
	expect(listWarnings()).toHaveLength(1);
});

test.each([false, true])("the command warns of a missing restart policy, except for jobs (%s)", async (restarts) => {
	const world = await runningWorld({ restarts, hasMigration: true, hosts: 2 });

	const warnings = world.lines.filter((line) => line.includes("restart policy"));
	expect(warnings).toEqual(restarts ? [] : [expect.stringContaining("Warning: web has no restart policy")]);
});

test.each([{ hasQuickChecks: true }, { hasHealthCheck: true }])(
	"an application may listen while it migrates: %j",
	async (shape) => {
		const world = await runningWorld({ hasUploads: true, ...shape });
		expect((await world.deploy({ number: 2, behaviour: "migrates" }))?.Outcome).toBe("deployed");
	},
);

test("the lines that an application logs for its health checks do not extend its deadline", async () => {
	const world = await runningWorld({ hasUploads: true, hasQuickChecks: true });
	const startMs = world.clock.monotonicMs();

	expect((await world.deploy({ number: 2, behaviour: "unhealthy" }))?.Outcome).toBe("rolled-back");
	expect(world.clock.monotonicMs() - startMs).toBeLessThan(80_000);
});

test("an application that has finished its conversion may wait for Docker's next check", async () => {
	const world = await runningWorld({ hasUploads: true, hasHealthCheck: true });
	expect((await world.deploy({ number: 2, behaviour: "converts" }))?.Outcome).toBe("deployed");
});

test("an unfinished database does not block the rollback of a later deployment", async () => {
	const world = await runningWorld({ hasDatabase: true, hidesDatabase: true });
	const third: Version = { number: 3, behaviour: "good", database: "good" };
	await world.deploy({ ...third, number: 2 }, { services: ["db"], interruption: { kind: "kill", afterMs: 5_000 } });
	await world.deploy(third, { services: ["web"] });

	await world.deploy(third, { isRollback: true, services: ["web"] });
	expect([world.versions(), databaseVersions(world)]).toEqual([[1], [2]]);
	await world.deploy(third, { isRollback: true, services: ["db"] });
	expect(databaseVersions(world)).toEqual([1]);
});

test("a service that a lost command has not reached stays at the last completed release", async () => {
	const world = await runningWorld({ hasDatabase: true, hidesDatabase: true });
	const third: Version = { number: 3, behaviour: "good", database: "good" };
	await world.deploy({ ...first, number: 2 });
	await world.deploy(third, { services: ["db"], interruption: { kind: "kill", afterMs: 5_000 } });

	const report = await world.deploy(third, { isRollback: true, services: ["web"] });
	expect([report?.Outcome, world.versions()]).toEqual(["refused", [2]]);
});

test("a restored container that keeps crashing gets only the usual time", async () => {
	const world = await runningWorld({ hasUploads: true, restarts: true });
	for (const { image } of world.dockers[0]?.running("web") ?? []) Object.assign(image, { behaviour: "killed" });
	const startMs = world.clock.monotonicMs();

	expect((await world.deploy({ number: 2, behaviour: "crashes" }))?.Outcome).toBe("failed");
	expect(world.clock.monotonicMs() - startMs).toBeLessThan(80_000);
});

test("a one-off service needs no restart policy on its first deployment", async () => {
	const world = await runningWorld({ restarts: true, hasMigration: true, ignoresMigration: true });
	expect(world.lines.filter((line) => line.includes("restart policy"))).toEqual([]);
});

// Other seeds have other outcomes.
if (!isExploring && !onlySeed && !process.env["SIM_SEEDS"]) pinOutcomes("invariants.txt");
