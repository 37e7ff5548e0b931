/** Finds the containers that a project's deployments have not reached, for the status and `disco deploy`. */

import type { ComposeContainer, Tool } from "../protocol/api/tools.ts";
import { type Coverage, isLeftBehind, type ProjectCoverage } from "../protocol/catalog/coverage.ts";

export interface PlacedContainer extends ComposeContainer {
	readonly Node: string;
}

interface Route {
	readonly Instances: readonly { readonly ID: string; readonly Node: string }[];
}

/** Returns the running Compose containers that the registrators report. */
export function listReportedContainers(tools: readonly Tool[]): readonly PlacedContainer[] {
	return tools.flatMap(({ Node, Containers = [] }) => Containers.map((container) => ({ ...container, Node })));
}

/** Returns those of a project's `containers` that have missed the last deployment of their service. */
export function findLeftBehind(
	services: ProjectCoverage,
	containers: readonly PlacedContainer[],
	routes: readonly Route[],
): readonly PlacedContainer[] {
	return Object.entries(services).flatMap(([service, recorded]) => {
		const own = containers.filter(({ Service }) => Service === service);
		const coverage = withRunningImages(recorded, own);

		// An older container can have the current settings, for example after a change was reverted.
		const settings = own.flatMap(({ Node, Settings }) => (coverage.Nodes.includes(Node) && Settings) || []);
		const isOutdated = (container: PlacedContainer) => {
			const mayLackSettings = !settings.includes(container.Settings) && !hasOwnSettings(coverage, container);
			const SettingsSinceMs = mayLackSettings ? coverage.SettingsSinceMs : 0;
			return isLeftBehind({ ...coverage, SettingsSinceMs }, container.Node, container);
		};

		return own.filter(isOutdated).filter((each) => isSameInstallation(each, coverage, containers, routes));
	});
}

/** Returns whether a container has settings that the deployed machines have never had, so their files do not apply. */
function hasOwnSettings(coverage: Coverage, { Settings }: PlacedContainer): boolean {
	return Settings !== "" && !coverage.Settings.includes(Settings);
}

/** Also accepts the versions that the covered machines run now, because plain Compose may have changed them. */
function withRunningImages(coverage: Coverage, containers: readonly PlacedContainer[]): Coverage {
	const running = containers.filter(({ Node }) => coverage.Nodes.includes(Node)).map(({ Image }) => Image);
	const restored = coverage.Earlier.filter(({ Images }) => Images.some((image) => running.includes(image)));

	return {
		...coverage,
		SinceMs: Math.min(coverage.SinceMs, ...restored.map(({ SinceMs }) => SinceMs)),
		Images: [...coverage.Images, ...running, ...restored.flatMap(({ Images }) => Images)],
	};
}

/**
 * Returns whether a container belongs with the covered machines, and not to another installation with the same name,
 * such as one for staging. Its machine must share a route with them. If it has no route, it must share their settings.
 */
function isSameInstallation(
	container: PlacedContainer,
	coverage: Coverage,
	containers: readonly PlacedContainer[],
	routes: readonly Route[],
): boolean {
	const { Node: node } = container;
	// An instance's default ID is HOST:CONTAINER:PORT.
	const names = containers.filter(({ Node }) => Node === node).map(({ Name }) => `:${Name}:`);
	const served = routes.filter(({ Instances }) =>
		Instances.some(({ ID, Node }) => Node === node && names.some((name) => ID.includes(name))),
	);

	if (served.length === 0) return !hasOwnSettings(coverage, container);
	return served.some(({ Instances }) => Instances.some(({ Node }) => coverage.Nodes.includes(Node)));
}
