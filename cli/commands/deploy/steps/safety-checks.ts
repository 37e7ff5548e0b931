/** Runs the safety checks that can stop a deployment before it changes anything. */
import { deployError } from "../errors.ts";
import { isAmong, isRunning } from "../plan/container.ts";
import { isReplacement, rollbackObstacle } from "../plan/plan.ts";
import { listReadings } from "../plan/readings.ts";
import type { Session } from "../session.ts";
import type { Baseline } from "./baseline.ts";
import type { Target } from "./target.ts";

export async function rejectUnsafePlan(targets: readonly Target[], { userOptions }: Session): Promise<void> {
	for (const target of targets) {
		const { service, host, onHost, obsolete, movedData } = target;
		if (host.disco !== undefined && isAmong(obsolete, host.disco))
			throw deployError(
				`disco cannot replace its own container; run docker compose up -d ${service.name} first, or deploy only the other services by name`,
			);

		if (movedData.length > 0 && !userOptions.allowsNewMounts)
			throw deployError(
				`${service.name}${onHost} would lose access to its data, because the deployment changes the source of ${movedData.join(", and ")}; deploy from the same directory as before, or use -allow-new-mounts to accept the move`,
			);

		if (target.writeConflict !== undefined)
			throw deployError(
				`${service.name}${onHost} would write to ${target.writeConflict}. If you have renamed that container's service, deploy with -remove-orphans. If both containers can share the data, set order: start-first`,
			);

		await requirePreviousImage(target);
	}
}

/**
 * Fails if the image that a rollback would need no longer exists. This happens with containerd's image store, which
 * deletes a running container's image when a build outside of disco takes over its name.
 */
async function requirePreviousImage(target: Target): Promise<void> {
	const { action, service, host, onHost, previous } = target;
	const wouldRollBack = (service.failureAction ?? "rollback") === "rollback" && rollbackObstacle(target) === undefined;
	if (action !== "stop-first" || !wouldRollBack) return;

	for (const { Name, Image } of previous.filter(isRunning)) {
		if ((await host.engine.image(Image)) !== undefined) continue;
		throw deployError(
			`the image of ${Name}${onHost} no longer exists, so a failure could not be rolled back. Replace the container once with docker compose up -d ${service.name}. From then on, use disco deploy to build and pull images`,
		);
	}
}

/**
 * Fails if a balancer does not support standby. A balancer of version 0.5.0 would send requests to a new container
 * before it has been probed.
 */
export function requireStandby(targets: readonly Target[], { report }: Baseline): void {
	if (!targets.some(({ action, hadRoute }) => isReplacement(action) && hadRoute)) return;

	const outdated = listReadings(report).flatMap(({ Role, balancer }) => (Role === undefined ? balancer : []));
	if (outdated.length > 0)
		throw deployError(
			`the balancer on ${[...new Set(outdated)].join(", ")} cannot keep a container in standby; upgrade disco on all machines first`,
		);
}
