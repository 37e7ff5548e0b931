/** Finds the instances that callers reach through the catalog, such as those behind the user's own proxy. */
import type { Host } from "../adapters/hosts.ts";
import { type Container, type Instance, instancesOf, isRunning, serviceName } from "../plan/container.ts";
import type { CalledInstance } from "../plan/files.ts";
import { hasServiceName } from "../plan/labels.ts";

/**
 * Returns the instances that a file uses. Replicas that a label has named count too, because they already run side by
 * side, and DNS or another program may lead to them. Only those without a route whose container `mayBeReplaced` are
 * probed.
 */
export async function findCalledInstances(
	{ agent, seesFiles }: Host,
	containers: readonly Container[],
	allInstances: readonly Instance[],
	mayBeReplaced: (container: Container) => boolean,
): Promise<readonly CalledInstance[]> {
	const running = containers.filter(isRunning);
	const instances = instancesOf(running, allInstances);
	if (!seesFiles || instances.length === 0) return [];

	const { readings } = await agent.files(instances.map(({ id }) => id));
	const called = running.flatMap((container) => {
		const own = instancesOf([container], instances);
		const hasRoute = own.some((each) => each.hasRoute);
		const isReplica = running.some((other) => other !== container && serviceName(other) === serviceName(container));

		return own.flatMap(({ id, service }) => {
			const users = readings.filter((each) => each.id === id && each.isUser);
			const files = users.map(({ name }) => name);
			const isLeftOut = users.every(({ leftOut }) => leftOut !== undefined);
			if (files.length === 0 && (hasRoute || !isReplica || !hasServiceName(container))) return [];
			const isProbed = !hasRoute && mayBeReplaced(container);
			return { id, service, files, isLeftOut, container: container.Name, isProbed };
		});
	});

	const probedIds = called.filter(({ isProbed }) => isProbed).map(({ id }) => id);
	const probes = probedIds.length === 0 ? {} : await agent.probe(probedIds);
	return called.map(({ id, service, files, isLeftOut, container }) => {
		const probe = probes[id];
		return { container, service, files, isLeftOut, ...(probe?.Status !== undefined && { probe }) };
	});
}
