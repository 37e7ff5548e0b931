import { listRouteProblems } from "../../protocol/routes/meta-keys.ts";
import type { Container } from "../docker/container.ts";
import type { BuiltService } from "./build-service.ts";
import { metadataValue } from "./metadata.ts";
import { findMisspeltSettings } from "./misspelt-settings.ts";
import type { MappingOptions } from "./options.ts";
import { explainMissingNetwork } from "./resolve-addresses.ts";
import type { Candidate, PortSelection } from "./select-ports.ts";
import { findOptOut, type Settings } from "./settings.ts";
import { unusedSettings } from "./unused-settings.ts";

/** Returns all warnings about a container. Each appears only once, even if several ports cause it. */
export function diagnose(
	container: Container,
	settings: Settings,
	ports: PortSelection,
	services: readonly BuiltService[],
	options: MappingOptions,
): readonly string[] {
	const serviceWarnings = services.flatMap((service) => [
		...service.warnings,
		...addressWarnings(service),
		...declaredPortWarnings(service, ports, options),
		...disabledRouteWarnings(service),
	]);

	const routeWarnings = settings.routes?.warnings ?? [];
	return [...new Set([...routeWarnings, ...settingWarnings(container, settings, ports, options), ...serviceWarnings])];
}

/** Explains why a container has no services. `refusals` lists the reasons why its usable ports were not registered. */
export function explainNoServices(
	container: Container,
	{ all, usable }: PortSelection,
	refusals: readonly string[],
): string {
	if (usable.length > 0) return [...new Set(refusals)].join("; ");
	if (container.networkMode === "none") return explainMissingNetwork(container);
	if (all.length === 0) return "it exposes no port; set SERVICE_REGISTER=ip to register it without a port";
	return `it publishes none of its ports (${listPorts(all)}); publish one, or register its own address with -internal or -network`;
}

/** Returns warnings about settings that have no effect, unless the container has opted out. */
function settingWarnings(
	container: Container,
	settings: Settings,
	ports: PortSelection,
	options: MappingOptions,
): readonly string[] {
	const { metadata } = settings;
	// No key refers to port 0, so this yields the settings that were written without a port.
	const general = metadata.forPort(0);
	if (options.compat || findOptOut(general, options.compat) !== undefined) return [];

	const unused = unusedSettings(metadata, ports, findMisspeltSettings(container, settings), options);

	// Normally, the message about a skipped container says that it exposes no port. With -explicit, most containers are
	// skipped, so disco-edge does not log those messages, and this mistake needs its own warning.
	const hasNoPort = ports.all.length + ports.usable.length === 0;
	if (!options.explicit || !hasNoPort || metadataValue(general, "name") === undefined) return unused;

	const { prefix } = options.spelling;
	return [...unused, `${prefix}NAME is ignored, because the container exposes no port; use ${prefix}<port>_NAME`];
}

function addressWarnings({ name, endpoint, addressProblem }: BuiltService): readonly string[] {
	if (addressProblem === undefined) return [];

	const address = endpoint.address || "the address of the agent's node";
	return [`${name} is registered at ${address}, ${addressProblem}; specify an address with -ip`];
}

/**
 * Warns if a setting registers a service on a port that the container does not expose. Such a setting is often left
 * over from a previous version of the image.
 */
function declaredPortWarnings(
	{ name, port, metadata, isDeclared }: BuiltService,
	{ all }: PortSelection,
	{ spelling }: MappingOptions,
): readonly string[] {
	const exposed = all.filter((candidate) => !candidate.isDeclared);
	const key = ["name", "register"].find((each) => metadata.portSpecificKeys.has(each));
	if (!isDeclared || exposed.length === 0 || key === undefined) return [];

	const variable = `${spelling.prefix}${port.innerPort}_${key.toUpperCase()}`;
	return [
		`${variable} registers ${name} at port ${port.innerPort}, but the container exposes only ${listPorts(exposed)}; correct the port, or expose ${port.innerPort} if the application listens there`,
	];
}

function disabledRouteWarnings({ service, isRouted }: BuiltService): readonly string[] {
	return isRouted ? listRouteProblems(service.meta).map((problem) => `its route is disabled: ${problem}`) : [];
}

function listPorts(candidates: readonly Candidate[]): string {
	return candidates.map(({ port }) => `${port.innerPort}/${port.protocol}`).join(", ");
}
