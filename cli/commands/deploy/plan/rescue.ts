import { type Container, isRunning, isUnstarted } from "./container.ts";

/** A container replacement during which no version of the service is running. */
export interface Recreation {
	/** The labels of the service's containers. */
	readonly labels: readonly string[];
	/** The IDs of the containers that are being replaced. */
	readonly replaced: readonly string[];
	readonly mayStartReplaced: boolean;
	readonly mayStartSuccessors: boolean;
	/** How long the replaced containers may need to stop. */
	readonly graceMs: number;
}

/**
 * Returns the containers to start after an interrupted recreation. Prefers the replaced version, unless a successor has
 * already run and may have migrated the data. The two versions never run together.
 */
export function planRescue(recreation: Recreation, containers: readonly Container[]): readonly Container[] {
	const replaced = containers.filter(({ Id }) => recreation.replaced.includes(Id));
	const successors = containers.filter((container) => !replaced.includes(container));

	if (recreation.mayStartReplaced && replaced.length > 0 && successors.every(isUnstarted))
		return replaced.filter(({ State }) => State.Status === "exited");

	const isActive = (container: Container) => isRunning(container) || container.State.Status === "restarting";
	return recreation.mayStartSuccessors && !replaced.some(isActive) ? successors.filter(isUnstarted) : [];
}
