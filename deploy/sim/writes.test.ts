import { describe, expect } from "vitest";
import { pinOutcomes } from "./outcomes.ts";
import { good } from "./running-world.ts";
import { killedAfter, scenario } from "./scenario.ts";
import type { Version } from "./shapes.ts";

// The setups in which a search for written files could mislead, and those that the rule hurts most.

const withVolume = { hasUploads: true };
const withDatabase = { hasDatabase: true, hasStrictDatabase: true };
const conversion: Version = { number: 2, behaviour: "converts-silently" };
const ctrlCAfter = (afterMs: number) => ({ interruption: { kind: "ctrl-c", afterMs } }) as const;

describe("a store that saves only when it stops", () => {
	const upgrade: Version = { ...good(2), database: "saves-at-stop" };

	scenario("the application exits", withDatabase, (world) => world.deploy({ ...upgrade, behaviour: "crashes" }));
	scenario("a rollback follows", withDatabase, async (world) => {
		await world.deploy(upgrade);
		await world.deploy(upgrade, { isRollback: true });
	});
});

describe.each([
	["a site converts its own files", withVolume],
	["a site without grep converts its own files", { ...withVolume, lacksGrep: true }],
])("%s", (_, shape) => {
	scenario("Ctrl-C before its first write", shape, (world) => world.deploy(conversion, ctrlCAfter(1_000)));
	scenario("a timeout", shape, (world) => world.deploy(conversion, { timeoutMs: 30_000 }));

	scenario("a killed command, then a rollback", shape, async (world) => {
		await world.deploy(conversion, killedAfter(20_000));
		await world.deploy(conversion, { isRollback: true });
	});
});

scenario("a site whose container was removed converts, a timeout, then another image", withVolume, async (world) => {
	for (const docker of world.dockers) for (const each of docker.running("web")) docker.remove(each);
	await world.deploy(conversion, { timeoutMs: 30_000 });
	await world.deploy(good(3));
});

scenario("a new database converts, the application exits, then another image", withDatabase, async (world) => {
	for (const docker of world.dockers) for (const each of docker.running("db")) docker.remove(each);
	await world.deploy({ number: 2, behaviour: "crashes", database: "converts-silently" });
	await world.deploy({ ...good(3), database: "good" });
});

scenario("a new worker writes, the application exits twice, then a fix", { hasHugeVolumes: true }, async (world) => {
	for (const _ of [1, 2]) await world.deploy({ number: 2, behaviour: "crashes", addsScheduler: true });
	expect((await world.deploy({ ...good(3), addsScheduler: true }))?.Outcome).toBe("deployed");
});

describe.each([
	["a site logs into its volume", { ...withVolume, logsToVolume: true }],
	["a site without grep logs into its volume", { ...withVolume, logsToVolume: true, lacksGrep: true }],
	["a site has too many files to search", { ...withVolume, hasHugeVolumes: true }],
	[
		"a site with failure_action: rollback logs into its volume",
		{ ...withVolume, logsToVolume: true, alwaysRollsBack: true },
	],
])("%s", (_, shape) => {
	for (const behaviour of ["good", "crashes", "500", "never-listens"] as const)
		scenario(`v2 is ${behaviour}`, shape, (world) => world.deploy({ number: 2, behaviour }));
});

pinOutcomes("writes.txt");
