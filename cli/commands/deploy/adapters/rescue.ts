import { type Clock, pause } from "../../../../lib/env/index.ts";
import { type Container, finalName, isUnstarted } from "../plan/container.ts";
import { planRescue, type Recreation } from "../plan/rescue.ts";
import type { Engine } from "./engine.ts";

const pollMs = 200;
/**
 * Compose keeps working after `disco deploy` is killed. We assume that it has stopped once no container has changed for
 * this long.
 */
const stalledMs = 3_000;

/**
 * Starts a service again if the connection to `disco deploy` was lost between stopping and starting it. Runs on the
 * host.
 */
export async function rescue(recreation: Recreation, engine: Engine, clock: Clock): Promise<void> {
	let last = { state: "", sinceMs: clock.monotonicMs() };
	const deadlineMs = last.sinceMs + recreation.graceMs + 3 * stalledMs;

	while (clock.monotonicMs() < deadlineMs) {
		const containers = await engine.containers(recreation.labels);
		const state = containers.map(({ Id, Name, State }) => `${Id} ${Name} ${State.Status}`).join();
		if (state !== last.state) last = { state, sinceMs: clock.monotonicMs() };

		if (clock.monotonicMs() - last.sinceMs >= stalledMs) {
			// A successor is always created before its predecessor is stopped.
			if (!containers.some(isUnstarted)) return;
			for (const container of planRescue(recreation, containers)) await start(container, containers, engine);
		}
		await pause(pollMs, clock);
	}
}

/** Starts a container, and removes the stopped container that competes for its name. Both have the same volumes. */
async function start(container: Container, all: readonly Container[], engine: Engine): Promise<void> {
	const name = finalName(container);
	const rival = all.find((other) => other !== container && finalName(other) === name);

	// If Compose is only slow, it still cannot remove a running container, so one of the two always remains.
	if (container.Name === name) await engine.start(container.Id);
	if (rival !== undefined) await engine.stopAndRemove(rival);
	if (container.Name === name) return;

	await engine.rename(container.Id, name);
	await engine.start(container.Id);
}
