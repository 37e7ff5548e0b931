import { it } from "vitest";
import { newNetwork } from "../../support/addresses.ts";
import { edgeMachine } from "../edge-machine.ts";
import { releasedImage } from "../released-image.ts";
import { Edge } from "./edge.ts";
import { containerEvents, edgeEvents } from "./events.ts";
import {
	expectStateOfFreshStart,
	killEachProcess,
	observe,
	restartDocker,
	runSequence,
	startSites,
} from "./sequence.ts";
import { image, System } from "./system.ts";

interface Size {
	/** The number of events, unless DISCO_EVENTS is set. */
	readonly eventCount: number;
	/** Whether the test begins with a handover from the last release. */
	readonly beginsWithUpgrade: boolean;
}

/** Declares the test of the four invariants of ARCHITECTURE.md on one machine. */
export function testOneMachine({ eventCount, beginsWithUpgrade }: Size): void {
	const length = Number(process.env["DISCO_EVENTS"] ?? eventCount);

	it(`one machine keeps the invariants through ${length} events`, async (test) => {
		const edge = new Edge(edgeMachine(), "m0");
		const network = newNetwork();
		const system = new System([edge], { entrances: ["127.0.0.1"], insider: `${network}.1`, outsider: `${network}.2` });
		test.onTestFinished(async ({ task }) => {
			if (task.result?.state === "fail") console.error(await edge.machine.logs());
			system.oracle.close();
			await edge.remove();
		});

		await edge.create(beginsWithUpgrade ? await releasedImage() : image);
		await startSites(system);
		if (beginsWithUpgrade) await observe(system, "upgrade", () => edge.handOver(image));
		await killEachProcess(system);
		await restartDocker(system);

		// Containers change twice as often as disco-edge fails.
		const events = [containerEvents, containerEvents, edgeEvents].flatMap((each) => Object.entries(each));
		await runSequence(system, events, { seed: 1, length });
		await expectStateOfFreshStart(system);
	}, 5_400_000);
}
