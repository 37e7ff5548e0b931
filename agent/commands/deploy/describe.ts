import type { ServiceReport } from "./output.ts";
import { type Container, isRunning, listImages } from "./plan/container.ts";
import { isReplacement } from "./plan/plan.ts";
import type { Target } from "./steps/target.ts";

/** Returns the lines that announce an update. */
export function describeTarget(target: Target, all: readonly Target[]): readonly string[] {
	const title = ({ service, where }: Target) => service.name + where;
	const width = Math.max(...all.map((each) => title(each).length));
	const heading = `${title(target).padEnd(width)}   ${describeChange(target)}`;
	return target.reason === undefined ? [heading] : [heading, `  stop first, because ${target.reason}`];
}

function describeChange(target: Target): string {
	const { action, service, containers } = target;
	if (action === "none") return "unchanged";
	if (action === "job") return `${service.image}, runs to completion`;

	const replicas = `${service.replicas} ${service.replicas === 1 ? "replica" : "replicas"}`;
	if (isReplacement(action)) return `${describeVersion(target)}, ${replicas}`;
	return `${service.image}, ${replicas} (${containers.length === 0 ? "new" : `${containers.filter(isRunning).length} running`})`;
}

function describeVersion({ action, obsolete, service, hasNewImage }: Target): string {
	if (!isReplacement(action)) return service.image;
	if (listImages(obsolete) !== service.image) return `${listImages(obsolete)} -> ${service.image}`;
	return `${service.image} with ${hasNewImage ? "a new image" : "new settings"}`;
}

/** Returns the changes in one line for the cluster's history. */
export function summarize(targets: readonly Target[]): string {
	return [...new Set(targets.map((target) => `${target.service.name} ${describeVersion(target)}`))].join(", ");
}

/** Says what serves after a complete rollback, and that the user's files are still ahead of it. */
export function describeRollback(targets: readonly Target[]): string {
	const retagged = targets.filter(
		({ previous, service }) => previous.length > 0 && listImages(previous) !== service.image,
	);
	const wanted = [...new Set(retagged.map(({ service }) => service.image))];
	if (wanted.length !== 1)
		return "Rolled back: the previous version is serving. Your files still describe the new one.";

	const serving = listImages(retagged.flatMap(({ previous }) => previous));
	return `Rolled back: ${serving} is serving. The Compose project still names ${wanted[0]}.`;
}

export function describeContainers(containers: ServiceReport["Containers"]): string {
	if (containers === null) return "unknown, because the host does not respond";
	return containers.map(({ Name, Image, State }) => `${Name} (${Image}, ${State})`).join(", ") || "no container";
}

export function reportService(
	{ service, host, action, reason }: Target,
	containers: readonly Container[] | undefined,
): ServiceReport {
	return {
		Service: service.name,
		Node: host.node,
		Action: action,
		...(reason !== undefined && { Reason: reason }),
		Image: service.image,
		Containers:
			containers?.map((each) => ({ Name: each.Name, Image: listImages([each]), State: each.State.Status })) ?? null,
	};
}
