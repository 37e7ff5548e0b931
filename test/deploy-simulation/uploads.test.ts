import { expect, test } from "vitest";
import { pinOutcomes } from "./outcomes.ts";
import { good, runningWorld } from "./running-world.ts";

const patient = { hasUploads: true, stopGracePeriod: "60s" };

test("stop first lets an upload finish within an explicit stop_grace_period", async () => {
	const world = await runningWorld(patient);
	const upload = world.cluster.upload(40, 42);

	expect((await world.deploy(good(2)))?.Outcome).toBe("deployed");
	expect(await upload).toBe(42);
});

test.each([
	{ name: "an endless upload", shape: patient, sendSeconds: 200, limit: "60" },
	{ name: "a stalled upload", shape: patient, sendSeconds: 10, limit: "1[456]" },
	{ name: "a long poll", shape: patient, sendSeconds: 0, limit: "5" },
	{ name: "an upload without stop_grace_period", shape: { hasUploads: true }, sendSeconds: 200, limit: "5" },
	{ name: "an upload to a dependent", shape: { ...patient, hasNginx: true }, sendSeconds: 200, limit: "5" },
	{ name: "an upload in disco rollback", shape: patient, sendSeconds: 200, limit: "60", isRollback: true },
])("$name holds the site for $limit seconds", async ({ shape, sendSeconds, limit, isRollback = false }) => {
	const world = await runningWorld(shape);
	if (isRollback) await world.deploy(good(2));

	void world.cluster.upload(sendSeconds, 200);
	await world.deploy(good(2), { isRollback });
	expect(world.lines.join("\n")).toMatch(new RegExp(`still open after ${limit}\\b`));
});

pinOutcomes("uploads.txt");
