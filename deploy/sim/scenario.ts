import { test } from "vitest";
import { nameOf } from "../../test/support/golden-lines.ts";
import { readAdvice } from "./advice.ts";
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
 * The advice has made things worse if only that user has lost the site, or has put more data at risk.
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
		return world;
	}

	test(name, async ({ task }) => {
		const alone = await play(0);
		if (readAdvice(alone) === undefined) return;

		const advised = await play(adviceRoundsMax);
		const hasNewRisk = advised.dataRisks.some((risk) => !alone.dataRisks.includes(risk));
		const isWorse = hasNewRisk || (alone.works() && !advised.works());
		advised.title = `${nameOf(task)}, and the advice is followed${isWorse ? ": WORSE" : ""}`;
	});
}
