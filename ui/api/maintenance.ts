import { type HealthCheck, nodeMaintenanceId, serviceMaintenancePrefix } from "../../protocol/api/index.ts";
import { runForEach, setMaintenance } from "./agents.ts";
import { pause } from "./live.ts";
import { describeError, describeFailedAction, fetchJson } from "./request.ts";

/** An instance, or a node if `serviceId` is empty. */
export interface Target {
	readonly node: string;
	readonly serviceId: string;
	/** The name to show to the user. */
	readonly name: string;
}

interface Started {
	/** The number of targets whose maintenance this action has started. */
	readonly count: number;
	/** Describes the failures, or is empty if there were none. */
	readonly failure: string;
	/** Ends the maintenance that this action has started, but no later one. */
	readonly undo: () => Promise<void>;
}

/** An agent writes its maintenance check to the catalog after it has responded, so the UI reads it several times. */
const readsMax = 10;
const readPauseMs = 200;

/**
 * Calls `start` for each target that is not in maintenance yet. If it fails for some, the others can still be undone.
 * Throws if it fails for all.
 */
export async function startMaintenance(
	targets: readonly Target[],
	start: (target: Target) => Promise<void>,
): Promise<Started> {
	const marks = new Map<Target, string | Error>();
	let failure = "";

	try {
		await runForEach(targets, async (target) => {
			if ((await readMark(target)) !== undefined) return;
			await start(target);
			// The maintenance has started even if this read fails. Undo then refuses, and says why.
			marks.set(target, await awaitMark(target).catch((error: unknown) => new Error(describeError(error))));
		});
	} catch (error) {
		if (marks.size === 0) throw error;
		failure = describeFailedAction(error);
	}

	const undo = () => runForEach([...marks], ([target, mark]) => endOwnMaintenance(target, mark));
	return { count: marks.size, failure, undo };
}

async function endOwnMaintenance(target: Target, ownMark: string | Error): Promise<void> {
	if (ownMark instanceof Error)
		throw new Error(
			`Use “End maintenance” for ${target.name}, because its maintenance could not be read back: ${ownMark.message}`,
		);

	const mark = await readMark(target);
	if (mark === undefined) return;
	if (mark !== ownMark) throw new Error(`Someone else has started a later maintenance for ${target.name}.`);
	await setMaintenance(target.node, target.serviceId, false);
}

async function awaitMark(target: Target): Promise<string> {
	for (let reads = 1; ; reads++) {
		const mark = await readMark(target);
		if (mark !== undefined) return mark;
		if (reads === readsMax) throw new Error("The catalog did not show it in time.");
		await pause(readPauseMs);
	}
}

/** Returns a text that identifies the target's current maintenance, or undefined if it is not in maintenance. */
async function readMark({ node, serviceId }: Target): Promise<string | undefined> {
	const id = serviceId === "" ? nodeMaintenanceId : serviceMaintenancePrefix + serviceId;
	const filter = new URLSearchParams({ filter: `CheckID == ${JSON.stringify(id)}` });
	const path = `v1/health/node/${encodeURIComponent(node)}?${filter}`;

	const { value: checks } = await fetchJson<readonly HealthCheck[]>(path, AbortSignal.timeout(10_000));
	return checks[0] && `${checks[0].CreateIndex} ${checks[0].Notes}`;
}
