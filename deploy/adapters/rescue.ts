import { type Clock, pause } from "../../lib/env/index.ts";
import { type Container, finalName, isUnstarted } from "../plan/container.ts";
import { planRescue, type Recreation } from "../plan/rescue.ts";
import type { Engine } from "./engine.ts";

/**
 * Restarts a service that an interrupted `disco deploy` has left stopped. This runs in the host's disco container.
 *
 * Compose recreates a container in these steps: it creates the new container under a temporary name, stops and removes
 * the old one, renames the new one, and starts it. If `disco deploy` is killed or disconnected along the way, the
 * service may be left without a running container.
 */

const pollMs = 200;
/**
 * Compose may keep working after `disco deploy` is killed, and we must not interfere with it. We assume that it has
 * stopped once none of the service's containers has changed for this long.
 */
const stalledMs = 3_000;

/**
 * Waits until Compose has stopped making progress, and then starts the containers that `planRescue` selects. Repeats
 * this until the recreation is complete or the time is up.
 */
export async function rescueService(recreation: Recreation, engine: Engine, clock: Clock): Promise<void> {
	let lastSnapshot = "";
	let lastChangeAtMs = clock.monotonicMs();

	// Allow time for the old containers to stop, and then for a few attempts.
	const deadlineMs = lastChangeAtMs + recreation.graceMs + 3 * stalledMs;

	while (clock.monotonicMs() < deadlineMs) {
		const containers = await engine.containers(recreation.labels);
		const snapshot = containers.map(({ Id, Name, State }) => `${Id} ${Name} ${State.Status}`).join();
		if (snapshot !== lastSnapshot) {
			lastSnapshot = snapshot;
			lastChangeAtMs = clock.monotonicMs();
		}

		const hasStalled = clock.monotonicMs() - lastChangeAtMs >= stalledMs;
		if (hasStalled) {
			// The new container is created before the old one is stopped. So if no container is waiting for its first start,
			// the recreation has either not begun or is complete, and there is nothing to rescue.
			if (!containers.some(isUnstarted)) return;

			for (const container of planRescue(recreation, containers))
				await startUnderFinalName(container, containers, engine);
		}

		await pause(pollMs, clock);
	}
}

/**
 * Starts a container under its final name, and removes its counterpart: the new container if this is the old one, and
 * vice versa. Removing the counterpart loses no data, because both containers have the same volumes.
 */
async function startUnderFinalName(container: Container, all: readonly Container[], engine: Engine): Promise<void> {
	const name = finalName(container);
	const counterpart = all.find((other) => other !== container && finalName(other) === name);

	if (container.Name === name) {
		// Start this container before removing the other one. Compose may be slow rather than dead, and may still try to
		// remove this container. It cannot remove a running one, so the service never loses both.
		await engine.start(container.Id);
		if (counterpart !== undefined) await engine.stopAndRemove(counterpart);
		return;
	}

	// The container still has its temporary name, so the counterpart must be removed first to free the final name.
	if (counterpart !== undefined) await engine.stopAndRemove(counterpart);
	await engine.rename(container.Id, name);
	await engine.start(container.Id);
}
