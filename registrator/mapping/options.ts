import type { Container } from "../docker/container.ts";
import { type AddressOptions, hasUserModeNetwork } from "./addresses.ts";
import type { MetadataSpelling } from "./metadata.ts";
import type { RouteOptions } from "./routes.ts";
import type { ContainerPattern } from "./selection.ts";

export interface MappingOptions extends AddressOptions, RouteOptions {
	/** The first part of every service ID: the hostname, or the value of `-owner`. */
	readonly owner: string;
	readonly spelling: MetadataSpelling;
	/** Whether to register only services that have a name or a route in their metadata (`-explicit`). */
	readonly explicit: boolean;
	/**
	 * Whether balancers can reach unpublished ports through the mTLS link between machines. If so, those ports are
	 * registered too.
	 */
	readonly hasLink?: boolean;
	/** The drain time of services without `SERVICE_DRAIN` (`-drain`). 0 disables draining. */
	readonly drainMs: number;
	/** Patterns of `-only` and `-exclude`; empty lists select all containers. */
	readonly only: readonly ContainerPattern[];
	readonly exclude: readonly ContainerPattern[];
}

/**
 * Returns the options that apply to one container. A container in a user-mode network (rootless Podman) has no
 * reachable address of its own, so only its published ports are registered, even with `-internal`. Its inner ports
 * would be registered without an address, which would send clients to whichever program uses that port on the machine.
 */
export function optionsForContainer(container: Container, options: MappingOptions): MappingOptions {
	return hasUserModeNetwork(container) && !options.compat ? { ...options, internal: false, hasLink: false } : options;
}
