import type { Host } from "../adapters/hosts.ts";
import { type Context, polls } from "../context.ts";
import { deployError } from "../errors.ts";
import {
	type Container,
	finalName,
	type Image,
	isAmong,
	isUnstarted,
	serviceName,
	variablesOf,
} from "../plan/container.ts";
import { type HostState, planHost, type Update } from "../plan/plan.ts";
import type { Project } from "../plan/project.ts";

/** A new leader needs some seconds until all balancers have found it. */
const balancersMs = 15_000;
const renameMs = 5_000;

/** Reads the state of a host, and returns its plan. It changes nothing. */
export async function surveyHost(
	project: Project,
	host: Host,
	pending: HostState["pending"],
	{ output }: Context,
): Promise<readonly Update[]> {
	const isSelected = (container: Container) => project.services.some(({ name }) => name === serviceName(container));
	const containers = (await host.containers()).filter(isSelected);
	for (const { Config } of containers) output.redactor.add(variablesOf(Config));

	const images = new Map<string, Image | undefined>();
	for (const { image } of project.services) images.set(image, await host.engine.image(image));
	for (const image of images.values()) output.redactor.add(variablesOf(image?.Config));

	const outdated = await host.compose.findOutdated(project, containers);
	const instances = await host.agent.instances();
	const updates = planHost(project, { node: host.node, containers, outdated, images, instances, pending });

	const own = updates.find(({ obsolete }) => host.disco !== undefined && isAmong(obsolete, host.disco))?.service.name;
	if (own !== undefined)
		throw deployError(
			`disco cannot replace its own container; run docker compose up -d ${own} first, or name the other services`,
		);
	return updates;
}

/** Fails unless every live balancer responds, because each has to confirm the draining. */
export async function requireBalancers({ agent }: Host, project: Project, context: Context): Promise<void> {
	for await (const elapsedMs of polls(context)) {
		const { Balancers, Silent } = await agent.traffic([project.name]);
		if (Balancers.length > 0 && Silent.length === 0) return;
		if (elapsedMs < balancersMs) continue;

		const which = Silent.length === 0 ? "no balancer reports" : `the balancer on ${Silent.join(", ")} does not report`;
		throw deployError(`${which} its traffic; each needs a running HAProxy and this version of disco. See disco status`);
	}
}

/**
 * Completes a recreation that was cut off. Compose creates the successor as `ID_NAME`, removes the old container, and
 * renames the successor. The Compose of a killed run may still be at it, so this waits for as long as that can take.
 */
export async function settleRecreations(project: Project, host: Host, context: Context): Promise<void> {
	for await (const elapsedMs of polls(context)) {
		const containers = await host.containers();
		const successors = project.services.flatMap(({ name, graceMs }) =>
			containers
				.filter((each) => serviceName(each) === name && isUnstarted(each) && each.Name !== finalName(each))
				.map((container) => ({ container, graceMs })),
		);
		if (successors.some(({ graceMs }) => elapsedMs < graceMs + renameMs)) continue;

		for (const { container } of successors) {
			const name = finalName(container);
			if (containers.some(({ Name }) => Name === name)) await host.engine.stopAndRemove(container);
			else await host.engine.rename(container.Id, name);
		}
		return;
	}
}
