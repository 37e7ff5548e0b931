import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { whileRunning } from "../support/programs.ts";
import type { Disturbance } from "./disturbances.ts";
import type { Line, Machine } from "./machine.ts";

/** How long a request may take before its server counts as not responding. */
const responseMsMax = 2_000;

const within = (response: Promise<boolean>) => Promise.race([response, sleep(responseMsMax, false)]).catch(() => false);

/** Returns whether both the tool's `/ready` and the agent's list of tools claim that all is well. */
function claimsToBeWell({ client }: Machine, { tool, statusAddress }: Line): Promise<boolean> {
	async function ask(): Promise<boolean> {
		const { ok } = await fetch(`http://${statusAddress}/ready`, { headers: { connection: "close" } });
		return ok && !(await client.consumers.tools()).some(({ ID, Ready }) => ID === String(tool.child.pid) && !Ready);
	}
	return within(ask());
}

/** Waits for a condition on all lines, and fails with the name and the log of each one that does not meet it. */
async function onEachLine({ lines }: Machine, what: string, holds: (line: Line) => Promise<boolean>): Promise<void> {
	const failures = await Promise.all(
		lines.map((line) =>
			whileRunning([line.tool], what, () => holds(line), 90_000).then(
				() => [],
				(error: Error) => [`${line.name}: ${error.message}`],
			),
		),
	);
	expect(failures.flat().join("\n")).toBe("");
}

export async function expectCurrent(machine: Machine, number: number): Promise<void> {
	await onEachLine(machine, "is current and says so", async (line) => {
		return (await within(line.shows(number))) && claimsToBeWell(machine, line);
	});
}

export const changeAll = ({ lines }: Machine, number: number) => Promise.all(lines.map((line) => line.change(number)));

/**
 * Makes one change during a disturbance, and none after it. While the disturbance lasts, each line must either show
 * the change or say that something is wrong. Afterwards, each must show the change. Returns how long that took.
 */
export async function survive(machine: Machine, disturb: Disturbance, number: number, durationMs = 0): Promise<number> {
	const end = await disturb(machine);
	try {
		await changeAll(machine, number);
		const lasting = sleep(durationMs);
		await onEachLine(machine, "is current, or says that it is behind", async (line) => {
			return (await within(line.shows(number))) || !(await claimsToBeWell(machine, line));
		});
		await lasting;
		await onEachLine(machine, "keeps running", async () => true);
	} finally {
		await end();
	}

	const endedMs = performance.now();
	await onEachLine(machine, "catches up", (line) => within(line.shows(number)));
	const tookMs = performance.now() - endedMs;
	await expectCurrent(machine, number);
	return tookMs;
}
