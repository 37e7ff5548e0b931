import { expect, test } from "vitest";
import { nameOf } from "../../test/support/golden-lines.ts";
import { readAdvice } from "./advice.ts";
import { type DockerModel, usesOtherNetwork } from "./docker.ts";
import { runningWorld } from "./running-world.ts";
import type { Shape } from "./shapes.ts";
import type { World } from "./world.ts";

export const patiencesMs = [2_000, 3_000, 8_000, 35_000];
/** Every conversion ends within this time. */
const conversionMs = 150_000;
const adviceRoundsMax = 3;

export const killedAfter = (afterMs: number) => ({ interruption: { kind: "kill", afterMs } }) as const;

/**
 * Plays a story on a site that runs version 1. If it ends with advice, it is played again for a user who follows that.
 * That user must neither lose the site nor put more data at risk. This is an assertion, so that no golden file can
 * accept harmful advice.
 */
export function scenario(
	name: string,
	shape: Partial<Shape>,
	story: (world: World) => Promise<unknown>,
	patiences = patiencesMs,
): void {
	async function play(adviceRounds: number): Promise<World> {
		const world = await runningWorld({ restarts: true, ...shape });
		world.sendVisitors(1, undefined, patiences);
		await world.wait(10_000);
		await story(world);

		for (let round = 0; round < adviceRounds; round++) {
			const advice = readAdvice(world);
			if (advice !== undefined) await world.deploy(...advice);
		}
		await world.wait(shape.hasStrictDatabase ? conversionMs : 10_000);

		const isCutOff = (docker: DockerModel) =>
			docker.running().some((each) => usesOtherNetwork(each) && docker.networkOwner(each) === undefined);
		expect(world.dockers.some(isCutOff), "a container has lost its network").toBe(false);
		return world;
	}

	test(name, async ({ task }) => {
		const alone = await play(0);
		if (readAdvice(alone) === undefined) return;

		const advised = await play(adviceRoundsMax);
		const newRisks = advised.dataRisks.filter((risk) => !alone.dataRisks.includes(risk));
		advised.title = `${nameOf(task)}, and the advice is followed`;
		expect(newRisks, "the advice has put more data at risk").toEqual([]);
		expect(alone.works() && !advised.works(), "the advice has taken the site down").toBe(false);
	});
}
