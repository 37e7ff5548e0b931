import { errorMessage } from "../../lib/errors.ts";
import { type Host, projectOnHost } from "../adapters/hosts.ts";
import { type Context, pollTicks } from "../context.ts";
import {
	type Container,
	finalName,
	type Image,
	type Instance,
	instancesOf,
	isAmong,
	isRunning,
	isUnstarted,
	listNames,
	parseContainerEnv,
	serviceName,
} from "../plan/container.ts";
import { planHost } from "../plan/plan.ts";
import { findDependents, type Project, type Service } from "../plan/project.ts";
import { onAllHosts, type Session } from "../session.ts";
import { findCalledInstances } from "./called-instances.ts";
import type { Orphans } from "./orphans.ts";
import type { Plan } from "./sequence.ts";
import type { Target } from "./target.ts";

/** How long Compose may need, after a container has stopped, to remove it and rename its replacement. */
const renameMs = 5_000;
/** Matches the values of `pull_policy` with which Compose may pull an image that the host already has. */
const refreshingPullPolicyPattern = /^(?:always|daily|weekly|every_)/;

/**
 * Reads the state of all hosts and returns the plan, without changing anything. `projectOn` returns the project for one
 * host, because a rollback may use different images on each.
 */
export async function planProject(
	session: Session,
	projectOn: (host: Host) => Project,
	{ isRollback = false } = {},
): Promise<Plan> {
	const { hosts, project } = session;
	const surveys = await onAllHosts(hosts, (host) =>
		surveyHost(projectOnHost(projectOn(host), host), host, session, isRollback),
	);
	const all = withDistantJobs(surveys.flatMap(({ targets }) => targets));

	// If a service is updated start-first on some hosts, use start-first also where it is new. Otherwise, that host would
	// serve the new version before the others switch to it.
	const targets = project.services.flatMap(({ name }) => {
		const serviceTargets = all.filter(({ service }) => service.name === name);
		const elsewhere = serviceTargets.find(({ action }) => action === "start-first");
		if (elsewhere === undefined) return serviceTargets;

		// A new host is compared with the previous version on the others, but their files need not reach it.
		const called = elsewhere.called.map((each) => ({ ...each, files: [] }));
		return serviceTargets.map((target): Target => {
			const { action, obsolete, hasRoute, containers, isResumed, host } = target;
			const isNew = action === "start" && obsolete.length === 0 && (containers.length === 0 || isResumed);
			if (isNew && hasRoute) return { ...target, action: "start-first" };
			return isNew && called.length > 0 && host.seesFiles ? { ...target, action: "start-first", called } : target;
		});
	});

	return { hosts, targets, orphans: surveys.flatMap(({ orphans }) => orphans ?? []) };
}

/** Makes a job run if a service that depends on it changes on a machine that does not have that job. */
function withDistantJobs(targets: readonly Target[]): readonly Target[] {
	const isNeeded = ({ service, dependents }: Target) =>
		targets.some(
			({ action, host, service: { name } }) =>
				action !== "none" && dependents.includes(name) && host.skipped.includes(service.name),
		);
	return targets.map((target) => (target.service.isJob && isNeeded(target) ? { ...target, action: "job" } : target));
}

/**
 * Reads the state of one host, and plans its updates. Also returns the orphans to remove, which are containers whose
 * services are no longer in the Compose file.
 */
async function surveyHost(
	project: Project,
	host: Host,
	session: Session,
	isRollback: boolean,
): Promise<{ targets: readonly Target[]; orphans: Orphans | undefined }> {
	const { output, userOptions, journal } = session;
	if (project.services.length === 0) return { targets: [], orphans: undefined };

	const containers = await host.containers();
	for (const { Config } of containers) output.redactor.add(parseContainerEnv(Config));

	const images = new Map<string, Image | undefined>();
	for (const { image } of project.services) images.set(image, await host.engine.image(image));
	for (const image of images.values()) output.redactor.add(parseContainerEnv(image?.Config));

	const [outdated, orphans, instances] = await Promise.all([
		findOutdated(project, host, containers, session),
		// A rollback never removes a service.
		isRollback ? [] : findOrphans(project, host, containers, session),
		host.agent.instances(),
	]);

	const mayBeReplaced = (container: Container) => {
		const { definition } = project.services.find(({ name }) => name === serviceName(container)) ?? {};
		const followsOthers = Object.values(definition?.depends_on ?? {}).some(({ restart }) => restart);
		return outdated.has(container.Name) || isAmong(orphans, container) || (followsOthers && outdated.size > 0);
	};

	const state = {
		called: await findCalledInstances(host, containers, instances, mayBeReplaced),
		node: host.node,
		containers,
		outdated,
		orphans,
		images,
		instances,
		pending: journal.pending,
		converting: journal.converting,
	};
	const updates = planHost(project, { ...state, removesOrphans: userOptions.removesOrphans });

	const onHost = session.hosts.length === 1 ? "" : ` on ${host.node}`;
	const targets = updates.map((update) => ({
		...update,
		host,
		onHost,
		projectContainers: containers,
		projectServices: project.all,
		dependents: findDependents(project, update.service.name).map(({ name }) => name),
		isImageUnknown: userOptions.isDryRun && mayFetch(update.service, session),
	}));

	// Orphans that no service takes over are removed with -remove-orphans, and otherwise cause a warning.
	const unclaimed = orphans.filter((orphan) => !updates.some((update) => isAmong(update.containers, orphan)));
	if (unclaimed.length === 0) return { targets, orphans: undefined };
	if (userOptions.removesOrphans) return { targets, orphans: { host, onHost, containers: unclaimed } };

	output.warn(describeKeptOrphans(unclaimed, instances, onHost));
	return { targets, orphans: undefined };
}

/** Returns the warning about orphans that the deployment leaves in place. */
function describeKeptOrphans(orphans: readonly Container[], instances: readonly Instance[], onHost: string): string {
	const isRouted = instancesOf(orphans, instances).some(({ hasRoute }) => hasRoute);
	const unroutedOutcome = orphans.some(isRunning) ? "keep running" : "are kept";
	const outcome = isRouted ? "keep running and serving their routes" : unroutedOutcome;
	return `the Compose file has no service for ${listNames(orphans)}${onHost}; such containers ${outcome} until you deploy with -remove-orphans`;
}

/**
 * Returns the names of the containers to recreate. As in Compose, `-force-recreate` applies to the named services, but
 * not to their dependencies.
 */
async function findOutdated(
	project: Project,
	host: Host,
	containers: readonly Container[],
	{ userOptions }: Session,
): Promise<ReadonlySet<string>> {
	const belongsTo = (names: readonly string[]) => (container: Container) => names.includes(serviceName(container));
	const selected = containers.filter(belongsTo(project.services.map(({ name }) => name)));
	const outdated = await host.compose.findOutdated(project, selected);
	if (!userOptions.forcesRecreation) return outdated;

	const forced = userOptions.services.length === 0 ? selected : selected.filter(belongsTo(userOptions.services));
	return new Set([...outdated, ...forced.map(({ Name }) => Name)]);
}

/**
 * Returns the containers whose service is no longer in the Compose file. Services of inactive profiles and disco's own
 * container never count as orphans.
 */
async function findOrphans(
	project: Project,
	host: Host,
	containers: readonly Container[],
	{ output }: Session,
): Promise<readonly Container[]> {
	const isActive = (container: Container) => project.all.some(({ name }) => name === serviceName(container));
	const unknown = containers.filter((container) => !isActive(container) && container.Id !== host.disco?.Id);
	if (unknown.length === 0) return [];

	try {
		const names = await host.compose.listServices();
		return unknown.filter((container) => !names.includes(serviceName(container)));
	} catch (error) {
		output.warn(
			`cannot determine whether the Compose file still defines ${listNames(unknown)}: ${errorMessage(error)}`,
		);
		return [];
	}
}

/** Returns whether a real run would build or pull the service's image, even though the host already has it. */
function mayFetch({ image, definition }: Service, { project, userOptions }: Session): boolean {
	const builders = project.services.filter((other) => other.image === image && other.definition.build !== undefined);
	const isBuilt = builders.some((builder) => userOptions.build || builder.definition.pull_policy === "build");
	return isBuilt || userOptions.pull || refreshingPullPolicyPattern.test(definition.pull_policy ?? "");
}

/**
 * Cleans up after an interrupted recreation. Compose creates the new container as `ID_NAME`, removes the old one, and
 * renames the new one. If both are left, we remove the new one; if only the new one is left, we rename it.
 *
 * The Compose process of a killed run may still be doing these steps, so we first wait for as long as they can take.
 */
export async function cleanUpRecreations(project: Project, host: Host, context: Context): Promise<void> {
	for await (const elapsedMs of pollTicks(context)) {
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
