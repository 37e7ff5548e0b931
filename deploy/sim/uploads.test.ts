import { expect, test } from "vitest";
import { pinOutcomes } from "./outcomes.ts";
import { good, runningWorld } from "./running-world.ts";

const withVolume = { hasUploads: true };
const patient = { hasUploads: true, stopGracePeriod: "120s" };
const bytesPerSecond = 100_000;

test.each([
	{ name: "to a service with a volume", shape: withVolume, sendSeconds: 40 },
	{ name: "behind nginx", shape: { ...withVolume, hasNginx: true }, sendSeconds: 40 },
	{ name: "within a longer stop_grace_period", shape: patient, sendSeconds: 100 },
])("stop first lets an upload finish $name, and holds no visitor for it", async ({ shape, sendSeconds }) => {
	const world = await runningWorld(shape);
	world.sendVisitors(1, undefined, [8_000]);
	const upload = world.cluster.upload(sendSeconds, sendSeconds + 2, bytesPerSecond);

	expect((await world.deploy(good(2)))?.Outcome).toBe("deployed");
	expect(await upload).toBe(sendSeconds + 2);
	expect(world.cluster.visits.filter(({ isFailed }) => isFailed)).toEqual([]);
});

test.each([
	{ name: "an endless upload", sendSeconds: 200, isAwaited: true },
	{ name: "a stalled upload", sendSeconds: 10, isAwaited: true },
	{ name: "a long poll", sendSeconds: 0, isAwaited: false },
	{ name: "an upload in disco rollback", sendSeconds: 200, isAwaited: false, isRollback: true },
])("$name holds the site for 5 seconds", async ({ sendSeconds, isAwaited, isRollback = false }) => {
	const world = await runningWorld(patient);
	if (isRollback) await world.deploy(good(2));

	void world.cluster.upload(sendSeconds, 200, bytesPerSecond);
	await world.deploy(good(2), { isRollback });

	const log = world.lines.join("\n");
	expect(log).toContain("still open after 5 s");
	expect(log.includes("until the uploads")).toBe(isAwaited);
});

pinOutcomes("uploads.txt");
