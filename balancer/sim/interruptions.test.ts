import { expect, test } from "vitest";
import { interruptAtEveryStep } from "./sweep.ts";

// docs/internals/proxy-simulation.md describes the model and the checks. interruptions-long.test.ts has all
// interruptions, and more seeds.

/** With this seed, HAProxy takes long enough to start that an upgrade can be abandoned meanwhile. */
const seed = 5;

test.each(["docker stop new", "docker kill new", "docker stop old", "docker kill old"])(
	"an upgrade survives at every step: %s",
	async (interruption) => {
		await interruptAtEveryStep({ seed, change: "an upgrade", interruption });
	},
);

test("the old container keeps its ports if the upgrade fails while the new HAProxy is starting", async () => {
	const plan = { seed, change: "an upgrade", interruption: "the new agent crashes" } as const;
	expect((await interruptAtEveryStep(plan)).abandonedStarts).toBeGreaterThan(0);
});

test("a self-restart survives at every step: Docker stops", async () => {
	await interruptAtEveryStep({ seed, change: "a self-restart", interruption: "Docker stops" });
});
