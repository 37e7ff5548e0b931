import type { DeploymentProgress } from "../../../../lib/deployments.ts";
import {
	type Container,
	hasCompleted,
	type Image,
	type Instance,
	instancesOf,
	isRunning,
	serviceName,
	shortId,
} from "./container.ts";
import { declaresRoute, overlapObstacle, writableMount } from "./overlap.ts";
import type { Project, Service } from "./project.ts";

/** The state of the project on one host. */
export interface HostState {
	readonly node: string;
	readonly containers: readonly Container[];
	/** The names of the containers that `docker compose up` would recreate. */
	readonly outdated: ReadonlySet<string>;
	readonly images: ReadonlyMap<string, Image | undefined>;
	readonly instances: readonly Instance[];
	readonly pending: DeploymentProgress["Pending"];
}

/** The plan for one service on one host. */
export interface Update {
	/** `SERVICE@NODE` */
	readonly key: string;
	readonly service: Service;
	/** `start` replaces nothing: it creates, starts, scales, or checks what an interrupted run has left. */
	readonly action: "none" | "job" | "start" | "start-first" | "stop-first";
	/** Why it stops first. */
	readonly reason: string | undefined;
	readonly containers: readonly Container[];
	/** The containers that are gone after the update, because they are outdated or too many. */
	readonly obsolete: readonly Container[];
	/** The containers that a rollback returns to. An interrupted run has started the others. */
	readonly previous: readonly Container[];
	readonly hasNewImage: boolean;
	/** Whether the previous version has a route, and whether the new one must have one. */
	readonly hadRoute: boolean;
	readonly hasRoute: boolean;
	/** A path at which the new version may migrate data. */
	readonly dataPath: string | undefined;
}

/** Returns an update for each service, in the project's order. Pure. */
export function planHost(project: Project, host: HostState): readonly Update[] {
	const updates: Update[] = [];
	for (const service of project.services) {
		const restartsIt = ({ service: other, action }: Update) =>
			service.definition.depends_on?.[other.name]?.restart === true && isReplacement(action);
		updates.push(planService(service, host, updates.some(restartsIt)));
	}

	// A job also runs before each change of a service that waits for it.
	const isDue = ({ service, action }: Update): boolean => {
		const dependents = updates.filter((other) => other.service.definition.depends_on?.[service.name] !== undefined);
		return action !== "none" || (service.isJob && dependents.some(isDue));
	};
	return updates.map((update) => (update.service.isJob && isDue(update) ? { ...update, action: "job" } : update));
}

export function isReplacement(action: Update["action"]): boolean {
	return action === "start-first" || action === "stop-first";
}

function planService(service: Service, host: HostState, mustRestart: boolean): Update {
	const key = `${service.name}@${host.node}`;
	const containers = host.containers.filter((container) => serviceName(container) === service.name);
	const outdated = containers.filter(({ Name }) => mustRestart || host.outdated.has(Name));
	const current = containers.filter((container) => !outdated.includes(container));
	const surplus = current.toSorted((a, b) => Number(isRunning(b)) - Number(isRunning(a))).slice(service.replicas);

	const versions = { service, image: host.images.get(service.image), containers };
	const hadRoute = instancesOf(containers, host.instances).some((each) => each.hasRoute);
	const hasRoute = hadRoute || declaresRoute(versions);
	const obstacle = outdated.length === 0 ? undefined : overlapObstacle(versions, hasRoute);

	const recorded = host.pending[key];
	const survivors = containers.filter((container) => recorded?.includes(shortId(container)) ?? true);

	const isComplete =
		containers.length === service.replicas && containers.every(service.isJob ? hasCompleted : isRunning);
	let action: Update["action"] = isComplete && recorded === undefined ? "none" : "start";
	if (outdated.length > 0 && service.replicas > 0) action = obstacle === undefined ? "start-first" : "stop-first";

	return {
		key,
		service,
		action,
		reason: action === "stop-first" && !service.isJob ? obstacle : undefined,
		containers,
		obsolete: [...outdated, ...surplus],
		// Without a recorded container that runs, a rollback must not remove those that serve now.
		previous: survivors.some(isRunning) ? survivors : containers,
		hasNewImage: outdated.some(({ Image }) => Image !== versions.image?.Id),
		hadRoute,
		hasRoute,
		dataPath: writableMount(versions),
	};
}
