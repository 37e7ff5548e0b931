import type { Container } from "../docker/container.ts";
import { buildService } from "./build-service.ts";
import { diagnose, explainNoServices } from "./diagnose.ts";
import { metadataValue } from "./metadata.ts";
import { nameServices } from "./name-services.ts";
import { type MappingOptions, optionsForContainer } from "./options.ts";
import type { WantedService } from "./registration.ts";
import { resolveAddresses } from "./resolve-addresses.ts";
import { selectPorts } from "./select-ports.ts";
import { isSelected } from "./selection.ts";
import { parseSettings } from "./settings.ts";

export type { MappingOptions };

export interface MappingResult {
	readonly services: readonly WantedService[];
	/** Warnings about settings that were dropped or look wrong. Each includes the container's name. */
	readonly warnings: readonly string[];
	/** The IDs of the services whose name is set explicitly. Undefined if there is none. */
	readonly namedIds?: readonly string[];
	/** A message that says why the container has no services. Undefined if it has some. */
	readonly skipped?: string;
	/** Set if `-only` or `-exclude` leaves the container to another registrator. */
	readonly isExcluded?: true;
	/** Set if some information is temporarily missing, so that it is worth retrying. */
	readonly incomplete?: true;
}

/**
 * Returns the services of a container: one for each port that can be reached. The steps are to parse its settings,
 * select its ports, resolve their addresses, name the services, and add their tags, Meta and checks.
 *
 * `peer` is the container whose network it shares, if any. `forcedTags` is the text of `-tags`, already rendered for
 * this container. The behaviour is described in `test/conformance/registrator/README.md`.
 */
export function servicesFromContainer(
	container: Container,
	peer: Container | undefined,
	forcedTags: string,
	baseOptions: MappingOptions,
): MappingResult {
	const options = optionsForContainer(container, baseOptions);
	if (!isSelected(container, options.only, options.exclude))
		return { ...skip(container, "-only or -exclude does not select it"), isExcluded: true };
	if (isOneOffTask(container) && !options.compat)
		return skip(container, "it is a one-off task started by docker compose run");

	const settings = parseSettings(container, options);
	const ports = selectPorts(container, settings, options);
	const { resolved, refusals, failures } = resolveAddresses(ports.usable, container, peer, options);
	const named = nameServices(resolved, container, options);
	const built = named.map((each) => buildService(each, container, forcedTags, options));

	const problems = [...failures, ...diagnose(container, settings, ports, built, options)];
	const warnings = problems.map((text) => `container ${container.name}: ${text}`);
	if (built.length === 0) return { ...skip(container, explainNoServices(container, ports, refusals)), warnings };

	const namedIds = built.flatMap(({ id, metadata }) => (metadataValue(metadata, "name") === undefined ? [] : id));
	return { services: built.map(({ service }) => service), warnings, ...(namedIds.length > 0 && { namedIds }) };
}

/**
 * Returns whether `docker compose run` started the container. Such a task inherits a service's variables, labels and
 * health check, but does not provide the service.
 */
function isOneOffTask({ labels }: Container): boolean {
	return labels["com.docker.compose.oneoff"] === "True";
}

function skip({ name }: Container, reason: string): MappingResult {
	return { services: [], warnings: [], skipped: `container ${name} is skipped: ${reason}` };
}
