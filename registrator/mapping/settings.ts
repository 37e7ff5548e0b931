import type { Container } from "../docker/container.ts";
import { withLoginNames } from "./labels/index.ts";
import { ContainerMetadata, isOff, type Metadata, metadataValue } from "./metadata.ts";
import type { MappingOptions } from "./options.ts";
import { type ContainerRoutes, containerRoutes } from "./routes.ts";

/** Everything that the variables and labels of a container ask for. Later steps do not read these again. */
export interface Settings {
	readonly metadata: ContainerMetadata;
	/** Undefined with `compat`. */
	readonly routes: ContainerRoutes | undefined;
	/** The container's exposed ports, and those at which imported Traefik settings expect forward auth. */
	readonly exposedPorts: readonly string[];
}

export function parseSettings(container: Container, options: MappingOptions): Settings {
	const completed = withLoginNames(container, options.traefik);
	const metadata = new ContainerMetadata(completed, options.spelling);

	// A port for forward auth must not change which port is the only one, because a route without a port goes there.
	const routes = options.compat ? undefined : containerRoutes(container, metadata, options);
	return { metadata, routes, exposedPorts: completed.exposedPorts };
}

/**
 * Returns the setting with which a port declines its registration, if it has one. In the original registrator every
 * value of `SERVICE_IGNORE` ignores the port, even `false`.
 */
export function findOptOut(metadata: Metadata, compat: boolean): string | undefined {
	const ignore = metadataValue(metadata, "ignore");
	if (ignore !== undefined && (compat || !isOff(ignore))) return `SERVICE_IGNORE is ${ignore}`;

	const register = metadataValue(metadata, "register");
	return !compat && isOff(register) ? `SERVICE_REGISTER is ${register}` : undefined;
}
