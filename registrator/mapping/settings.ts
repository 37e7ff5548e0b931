import type { Container } from "../docker/container.ts";
import { withForwardAuthNames } from "../importers/index.ts";
import { ContainerMetadata, isOff, type Metadata, metadataValue } from "./metadata.ts";
import type { MappingOptions } from "./options.ts";
import { type ContainerRoutes, containerRoutes } from "./routes.ts";

/** Everything that a container's variables and labels configure. Later steps use this instead of reading them again. */
export interface Settings {
	readonly metadata: ContainerMetadata;
	/** Undefined with `compat`. */
	readonly routes: ContainerRoutes | undefined;
	/**
	 * The container's exposed ports, plus any at which the imported Traefik configuration expects a forward auth service.
	 */
	readonly exposedPorts: readonly string[];
}

export function parseSettings(container: Container, options: MappingOptions): Settings {
	const withForwardAuth = withForwardAuthNames(container, options.traefik);
	const metadata = new ContainerMetadata(withForwardAuth, options.spelling);

	// Routes use the original container, because a route without a port goes to the only exposed port, and an added
	// forward auth port must not change that.
	const routes = options.compat ? undefined : containerRoutes(container, metadata, options);
	return { metadata, routes, exposedPorts: withForwardAuth.exposedPorts };
}

/**
 * If a port opts out of registration, returns a message that names the responsible setting. With `compat`, as in the
 * original registrator, any value of `SERVICE_IGNORE` opts out, even `false`.
 */
export function findOptOut(metadata: Metadata, compat: boolean): string | undefined {
	const ignore = metadataValue(metadata, "ignore");
	if (ignore !== undefined && (compat || !isOff(ignore))) return `SERVICE_IGNORE is ${ignore}`;

	const register = metadataValue(metadata, "register");
	return !compat && isOff(register) ? `SERVICE_REGISTER is ${register}` : undefined;
}
