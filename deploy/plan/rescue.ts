import { type Container, isRunning, isUnstarted } from "./container.ts";

/**
 * Describes a stop-first replacement that is in progress, so that the host can finish or undo it if `disco deploy` is
 * interrupted. It is sent to the disco container, which may run another version of disco.
 */
export interface Recreation {
	/** The labels of the service's containers. */
	readonly labels: readonly string[];
	/** The IDs of the containers that are being replaced. */
	readonly replaced: readonly string[];
	/** Whether a rescue may start the replaced containers again. */
	readonly mayStartReplaced: boolean;
	/**
	 * Whether a rescue may start the new containers. It must not if they need setup that only Compose can do, such as
	 * hooks.
	 */
	readonly mayStartSuccessors: boolean;
	/** How long the replaced containers may need to stop. */
	readonly graceMs: number;
}

/**
 * Returns the containers to start after an interrupted recreation. Prefers the replaced containers, unless a new one
 * has already run and may have migrated the data. Starts new containers only if no replaced one is active, so that the
 * two versions never run together.
 */
export function planRescue(recreation: Recreation, containers: readonly Container[]): readonly Container[] {
	const replaced = containers.filter(({ Id }) => recreation.replaced.includes(Id));
	const successors = containers.filter((container) => !replaced.includes(container));

	if (recreation.mayStartReplaced && replaced.length > 0 && successors.every(isUnstarted))
		return replaced.filter(({ State }) => State.Status === "exited");

	const isActive = (container: Container) => isRunning(container) || container.State.Status === "restarting";
	return recreation.mayStartSuccessors && !replaced.some(isActive) ? successors.filter(isUnstarted) : [];
}
