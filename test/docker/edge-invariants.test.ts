import { it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { isLong } from "../support/long.ts";
import { edgeMachine } from "./edge-machine.ts";
import { Edge } from "./invariants/edge.ts";
import { containerEvents, edgeEvents } from "./invariants/events.ts";
import {
	expectStateOfFreshStart,
	killEachProcess,
	observe,
	restartDocker,
	runSequence,
	startSites,
} from "./invariants/sequence.ts";
import { image, System } from "./invariants/system.ts";
import { releasedImage } from "./released-image.ts";

// Tests the four invariants of ARCHITECTURE.md. The long version begins with a handover from the last release.

const length = Number(process.env["DISCO_EVENTS"] ?? (isLong ? 300 : 4));

it(`one machine keeps the invariants through ${length} events`, async (test) => {
	const edge = new Edge(edgeMachine(), "m0");
	const network = newNetwork();
	const system = new System([edge], { entrances: ["127.0.0.1"], insider: `${network}.1`, outsider: `${network}.2` });
	test.onTestFinished(async ({ task }) => {
		if (task.result?.state === "fail") console.error(await edge.machine.logs());
		system.oracle.close();
		await edge.remove();
	});

	await edge.create(isLong ? await releasedImage() : image);
	await startSites(system);
	if (isLong) await observe(system, "upgrade", () => edge.handOver(image));
	await killEachProcess(system);
	await restartDocker(system);

	// Containers change twice as often as disco-edge fails.
	const events = [containerEvents, containerEvents, edgeEvents].flatMap((each) => Object.entries(each));
	await runSequence(system, events, { seed: 1, length });
	await expectStateOfFreshStart(system);
}, 3_600_000);
